import json
import os
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

VERSION = 1

database = sqlite3.connect(os.environ.get('DATABASE_PATH', 'notes.db'), isolation_level=None, timeout=10)
database.execute('PRAGMA journal_mode = WAL')
database.execute('CREATE TABLE IF NOT EXISTS notes (id TEXT PRIMARY KEY, email TEXT NOT NULL)')


class Notes(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == '/notes':
            return self.answer({'database': [key for [key] in database.execute('SELECT id FROM notes')]})
        if self.path == '/emails':
            return self.answer([email for [email] in database.execute('SELECT DISTINCT email FROM notes')])
        self.answer({'version': VERSION, 'greeting': os.environ.get('GREETING', '')})

    def do_POST(self):
        key = os.path.basename(self.path)
        database.execute("INSERT INTO notes VALUES (?, 'customer@example.org')", [key])
        self.answer(key)

    def answer(self, value):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())


if __name__ == '__main__':
    HTTPServer(('127.0.0.1', int(os.environ.get('PORT', '8000'))), Notes).serve_forever()
