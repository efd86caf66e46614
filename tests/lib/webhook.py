#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""webhook.py ADDRESS PORT LOG - appends "PATH EVENT NODE TEXT" to LOG for each alert.

The path /flaky fails while LOG.fail exists, and /moved redirects.  LOG exists once it listens.
"""
import http.server
import json
import os
import socketserver
import sys

address, port, log = sys.argv[1:]


class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        alert = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        assert self.headers["Content-Type"] == "application/json"
        assert set(alert) == {"event", "vm", "node", "time", "id", "text"}
        if self.path == "/moved":
            self.send_response(301)
        elif self.path == "/flaky" and os.path.exists(log + ".fail"):
            self.send_response(503)
        else:
            with open(log, "a") as f:
                print(self.path, alert["event"], alert["node"], alert["text"], file=f)
            self.send_response(204)
        self.end_headers()

    def log_message(self, *args):
        pass


with socketserver.ThreadingTCPServer((address, int(port)), Hook) as server:
    open(log, "a").close()
    server.serve_forever()
