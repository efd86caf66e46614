# SPDX-License-Identifier: GPL-2.0-or-later
# For `promtool test rules`; ./prometheus-rules.yml is a copy that test_prometheus.sh makes.
rule_files:
  - prometheus-rules.yml
evaluation_interval: 30s
tests:
  - name: a guest without a backup is told of after five minutes, an idle backup never
    interval: 30s
    input_series:
      - series: 'remus_protected{vm="web",node="alpha"}'
        values: '1x9 0x20'
      - series: 'remus_role{vm="web",node="alpha",remus_role="primary"}'
        values: '1x30'
      - series: 'remus_protected{vm="web",node="beta"}'
        values: '0x30'
      - series: 'remus_role{vm="web",node="beta",remus_role="primary"}'
        values: '0x30'
    alert_rule_test:
      - alertname: RemusNotProtected
        eval_time: 9m30s
      - alertname: RemusNotProtected
        eval_time: 10m
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: warning}
            exp_annotations:
              summary: web runs on alpha without protection
              description: >-
                If alpha is lost now, the VM is down. On alpha, 'remusctl status web' says
                why, and what to do.

  - name: protection that is switched off is told of only after a day
    interval: 1m
    input_series:
      - series: 'remus_protected{vm="web",node="alpha"}'
        values: '0x1450'
      - series: 'remus_role{vm="web",node="alpha",remus_role="primary"}'
        values: '1x1450'
      - series: 'remus_protection_off{vm="web",node="alpha"}'
        values: '1x1450'
    alert_rule_test:
      - alertname: RemusNotProtected
        eval_time: 1h
      - alertname: RemusProtectionLeftOff
        eval_time: 23h
      - alertname: RemusProtectionLeftOff
        eval_time: 24h1m
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: warning}
            exp_annotations:
              summary: Protection of web has been switched off for a day
              description: On alpha, 'remusctl protect web --on' switches it on.

  - name: held output is told of at once, and while it lasts
    interval: 30s
    input_series:
      - series: 'remus_output_held_seconds{vm="web",node="alpha"}'
        values: '0 5 35 65 0'
    alert_rule_test:
      - alertname: RemusOutputHeld
        eval_time: 30s
      - alertname: RemusOutputHeld
        eval_time: 90s
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: critical}
            exp_annotations:
              summary: web has not answered its clients for 1m 5s
              description: >-
                'remusctl status web' on alpha says why. If it has lost its backup, bring the other
                node back; or, if that node is surely off, run 'remusctl alone web --peer-is-dead'
                on alpha.
      - alertname: RemusOutputHeld
        eval_time: 2m

  - name: states that somebody has to see to
    interval: 30s
    input_series:
      - series: 'remus_state{vm="web",node="alpha",remus_state="failed"}'
        values: '0 1x9'
      - series: 'remus_disks{vm="web",node="beta",remus_disks="failing"}'
        values: '0 1x9'
      - series: 'remus_disks{vm="web",node="beta",remus_disks="good"}'
        values: '1 0x9'
      - series: 'remus_role{vm="web",node="alpha",remus_role="primary"}'
        values: '1x10'
      - series: 'remus_up{vm="web",node="beta"}'
        values: '1 0x9'
      - series: 'remus_witnesses{vm="web",node="beta",remus_witnesses="lost"}'
        values: '0 1x20'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="RemusFailed"}'
            value: 1
          - labels: '{alertname="RemusDisksFailing"}'
            value: 1
          - labels: '{alertname="RemusNoAnswer"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertname="RemusWitnessesLost",alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="RemusWitnessesLost"}'
            value: 1

  - name: a spare node raises no alert, but a VM that runs nowhere does
    interval: 30s
    input_series:
      - series: 'remus_role{vm="web",node="alpha",remus_role="primary"}'
        values: '1x9 stale'
      - series: 'remus_up{vm="web",node="alpha"}'
        values: '1x9 stale'
      - series: 'remus_spare{vm="web",node="alpha"}'
        values: '0x9 1x10'
      - series: 'remus_spare{vm="web",node="gamma"}'
        values: '1x20'
      - series: 'remus_up{vm="idle",node="alpha"}'
        values: '_x10 1x10'
      - series: 'remus_role{vm="idle",node="alpha",remus_role="primary"}'
        values: '_x10 0x10'
    promql_expr_test:
      - expr: ALERTS
        eval_time: 4m
      - expr: count by (alertname, vm) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="RemusRunsNowhere",vm="web"}'
            value: 1
          - labels: '{alertname="RemusRunsNowhere",vm="idle"}'
            value: 1

  - name: a slow link, and one that breaks
    interval: 1m
    input_series:
      - series: 'remus_lag_seconds{vm="web",node="alpha"}'
        values: '0.02 2x20'
      - series: 'remus_link_up{vm="web",node="alpha"}'
        values: '1x20'
      - series: 'remus_lag_seconds{vm="db",node="alpha"}'
        values: '0.02 2x20'
      - series: 'remus_link_up{vm="db",node="alpha"}'
        values: '1 0x20'
      - series: 'remus_resyncs_total{vm="web",node="alpha"}'
        values: '0 1 2 3 4 5 5x20'
      - series: 'remus_resyncs_total{vm="db",node="alpha"}'
        values: '7 8 8x20'
    promql_expr_test:
      - expr: count by (alertname, vm) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="RemusLag", vm="web"}'
            value: 1
          - labels: '{alertname="RemusLinkFlaps", vm="web"}'
            value: 1

  - name: a difference of memory is told of for an hour, memory that is not checked after one
    interval: 30s
    input_series:
      - series: 'remus_memory_mismatches_total{vm="web",node="alpha"}'
        values: '0x9 1x200'
      - series: 'remus_memory_audit{vm="db",node="alpha",remus_memory_audit="failing"}'
        values: '1x200'
      - series: 'remus_memory_audit{vm="web",node="alpha",remus_memory_audit="on"}'
        values: '1x200'
    alert_rule_test:
      - alertname: RemusMemoryDiffered
        eval_time: 4m
      - alertname: RemusMemoryDiffered
        eval_time: 60m
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: critical}
            exp_annotations:
              summary: The backup's memory of web differed from the guest's
              description: >-
                A full resync has followed. On alpha, 'remusctl status web' names the tracker;
                remus-troubleshooting(7) says what to check.
      - alertname: RemusMemoryDiffered
        eval_time: 70m
      - alertname: RemusMemoryNotAudited
        eval_time: 59m
      - alertname: RemusMemoryNotAudited
        eval_time: 61m
        exp_alerts:
          - exp_labels: {vm: db, node: alpha, remus_memory_audit: failing, severity: warning}
            exp_annotations:
              summary: The backup's memory of db is not checked
              description: On alpha, 'remusctl status db' says why.

  - name: a repair, and an overdue verification
    interval: 1h
    input_series:
      - series: 'remus_verify_repaired_bytes_total{vm="web",node="alpha"}'
        values: '0 0 65536x80'
      - series: 'remus_verify_due_timestamp_seconds{vm="web",node="alpha"}'
        values: '3600x80'
      - series: 'remus_verify_due_timestamp_seconds{vm="off",node="alpha"}'
        values: '0x80'
    alert_rule_test:
      - alertname: RemusDisksRepaired
        eval_time: 1h
      - alertname: RemusDisksRepaired
        eval_time: 3h
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: warning}
            exp_annotations:
              summary: Verification has repaired the disks of web
              description: >-
                A drive or another program has changed data. Check the drives of both nodes
                ('smartctl', 'dmesg'); the store's log on the primary has the offsets.
      - alertname: RemusVerifyOverdue
        eval_time: 72h
      - alertname: RemusVerifyOverdue
        eval_time: 74h
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: warning}
            exp_annotations:
              summary: Verification of the disks of web is three days overdue
              description: >-
                'remusctl verify web' shows its progress, or says why it cannot run. Large disks
                may need a higher verify_rate.

  - name: a difference is reported when it is not repaired soon
    interval: 30s
    input_series:
      - series: 'remus_verify_unrepaired_bytes{vm="web",node="alpha"}'
        values: '65536x12'
    alert_rule_test:
      - alertname: RemusDisksDiffer
        eval_time: 4m
      - alertname: RemusDisksDiffer
        eval_time: 6m
        exp_alerts:
          - exp_labels: {vm: web, node: alpha, severity: critical}
            exp_annotations:
              summary: The disks of web differ between its nodes
              description: >-
                One node has other data than the guest wrote. On the primary,
                'remusctl status web' shows the places and the next step.
