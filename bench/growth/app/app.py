"""A service with a SQLite database and uploads, which knows nothing of Idunn. It answers with its version."""

import os
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

port, database, uploads = int(sys.argv[1]), sys.argv[2], sys.argv[3]
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "version")) as file:
    version = file.read()
os.makedirs(uploads, exist_ok=True)
connection = sqlite3.connect(database, isolation_level=None)
connection.execute("PRAGMA journal_mode = WAL")
connection.execute("CREATE TABLE IF NOT EXISTS starts (version TEXT)")
connection.execute("INSERT INTO starts VALUES (?)", [version])


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = f'{{"version": {version}, "pid": {os.getpid()}}}'.encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


HTTPServer(("127.0.0.1", port), Handler).serve_forever()
