# SPDX-License-Identifier: GPL-2.0-or-later
# Alerts on the figures of `remusctl metrics`, for rule_files in prometheus.yml.
# remus-metrics(8) explains the figures.
groups:
  - name: remus-ha
    rules:
      - alert: RemusNotProtected
        expr: >-
          remus_protected == 0 and ignoring (remus_role) remus_role{remus_role="primary"} == 1
          unless remus_protection_off == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.vm }} runs on {{ $labels.node }} without protection"
          description: >-
            If {{ $labels.node }} is lost now, the VM is down. On {{ $labels.node }},
            'remusctl status {{ $labels.vm }}' says why, and what to do.

      - alert: RemusProtectionLeftOff
        expr: remus_protection_off == 1
        for: 1d
        labels:
          severity: warning
        annotations:
          summary: "Protection of {{ $labels.vm }} has been switched off for a day"
          description: >-
            On {{ $labels.node }}, 'remusctl protect {{ $labels.vm }} --on' switches it on.

      # Needs every node of the VM scraped.  Releases before remus_spare have remus_up alone.
      - alert: RemusRunsNowhere
        expr: >-
          group by (vm) (remus_up or remus_spare)
          unless on (vm) remus_role{remus_role="primary"} == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No node reports that it runs {{ $labels.vm }}"
          description: >-
            'remusctl list --cluster' and 'crm_mon -1A' say why, or without Pacemaker
            'remusctl status {{ $labels.vm }}' on its nodes. If the VM is not in use, remove its
            configuration file from /etc/remus.

      - alert: RemusOutputHeld
        expr: remus_output_held_seconds > 10
        labels:
          severity: critical
        annotations:
          summary: >-
            {{ $labels.vm }} has not answered its clients for {{ $value | humanizeDuration }}
          description: >-
            'remusctl status {{ $labels.vm }}' on {{ $labels.node }} says why. If it has lost its
            backup, bring the other node back; or, if that node is surely off, run
            'remusctl alone {{ $labels.vm }} --peer-is-dead' on {{ $labels.node }}.

      - alert: RemusFailed
        expr: remus_state{remus_state="failed"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.vm }} has failed on {{ $labels.node }}"
          description: >-
            On {{ $labels.node }}, 'remusctl status {{ $labels.vm }}' gives the reason. Under
            Pacemaker, 'pcs resource cleanup' tries again once the cause is fixed.

      - alert: RemusDisksFailing
        expr: remus_disks{remus_disks="failing"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disks of {{ $labels.vm }} cannot be written on {{ $labels.node }}"
          description: >-
            Check free space and the kernel log on {{ $labels.node }} ('df', 'dmesg').
            Under Pacemaker, 'pcs resource move' moves the VM to the other node.

      - alert: RemusMemoryDiffered
        expr: increase(remus_memory_mismatches_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "The backup's memory of {{ $labels.vm }} differed from the guest's"
          description: >-
            A full resync has followed. On {{ $labels.node }}, 'remusctl status {{ $labels.vm }}'
            names the tracker; remus-troubleshooting(7) says what to check.

      - alert: RemusMemoryNotAudited
        expr: remus_memory_audit{remus_memory_audit="failing"} == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The backup's memory of {{ $labels.vm }} is not checked"
          description: >-
            On {{ $labels.node }}, 'remusctl status {{ $labels.vm }}' says why.

      - alert: RemusDisksDiffer
        expr: remus_verify_unrepaired_bytes > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The disks of {{ $labels.vm }} differ between its nodes"
          description: >-
            One node has other data than the guest wrote. On the primary,
            'remusctl status {{ $labels.vm }}' shows the places and the next step.

      - alert: RemusDisksRepaired
        expr: increase(remus_verify_repaired_bytes_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "Verification has repaired the disks of {{ $labels.vm }}"
          description: >-
            A drive or another program has changed data. Check the drives of both nodes
            ('smartctl', 'dmesg'); the store's log on the primary has the offsets.

      - alert: RemusDisksUnreadable
        expr: remus_verify_unreadable_bytes > 0
        labels:
          severity: critical
        annotations:
          summary: "Verification could not read a disk of {{ $labels.vm }} on its primary"
          description: >-
            Move the VM to the other node, and replace that drive.

      - alert: RemusVerifyOverdue
        expr: time() - (remus_verify_due_timestamp_seconds > 0) > 3 * 86400
        labels:
          severity: warning
        annotations:
          summary: "Verification of the disks of {{ $labels.vm }} is three days overdue"
          description: >-
            'remusctl verify {{ $labels.vm }}' shows its progress, or says why it cannot run.
            Large disks may need a higher verify_rate.

      - alert: RemusNoAnswer
        expr: remus_up == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "No remusd of {{ $labels.vm }} answers on {{ $labels.node }}"
          description: >-
            'remusctl status {{ $labels.vm }}' on {{ $labels.node }} says whether it hangs or does
            not run, and how to start it. If the VM is not in use, remove its configuration from
            /etc/remus.

      - alert: RemusLinkFlaps
        expr: increase(remus_resyncs_total[15m]) > 2
        labels:
          severity: warning
        annotations:
          summary: "The connection that protects {{ $labels.vm }} keeps breaking"
          description: >-
            It needed {{ $value | humanize }} resyncs in 15 minutes. Check cable, switch
            and 'ip -s link' on both nodes; 'journalctl -t remusd' has each break with its reason.

      - alert: RemusLag
        expr: remus_lag_seconds > 1 and remus_link_up == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Replies of {{ $labels.vm }} leave {{ $value | humanizeDuration }} late"
          description: >-
            The backup acknowledges too slowly. Check what else uses the link and the other
            node's CPUs; 'remusctl set {{ $labels.vm }} compression=tight' sends less.

      - alert: RemusWitnessesLost
        expr: remus_witnesses{remus_witnesses="lost"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.node }} reaches no majority of the witnesses of {{ $labels.vm }}"
          description: >-
            Failover needs a majority. Check the witnesses ('systemctl status
            remus-witness') and the network path to them.

      - alert: RemusArchiveFailing
        expr: remus_archive_failing == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The nightly archive of {{ $labels.vm }} has failed, or is overdue"
          description: >-
            'remusctl schedule {{ $labels.vm }}' on {{ $labels.node }} tells why.
