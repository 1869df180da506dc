"""A service that knows nothing of Idunn: each note is a row, and a file beside the database."""
import json
import os
import socket
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer

path = os.environ.get('DATABASE_PATH', 'notes.db')
uploads = os.path.join(os.path.dirname(path), 'uploads')
runner = 'idunn' if 'IDUNN_ACTIVATION' in os.environ else 'systemd'
token = os.environ['API_TOKEN']

# Only one process can hold this name. A rehearsal has a network of its own.
alone = socket.socket(socket.AF_UNIX)
try:
    alone.bind('\0notes-' + token)
except OSError:
    open('/var/tmp/two-writers', 'a').write(runner + '\n')

os.makedirs(uploads, exist_ok=True)
database = sqlite3.connect(path, isolation_level=None)
database.execute('PRAGMA journal_mode = WAL')
database.execute('CREATE TABLE IF NOT EXISTS notes (id INTEGER PRIMARY KEY, text TEXT NOT NULL)')


class Notes(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == '/healthz':
            return self.answer(200, runner)
        rows = [text for [text] in database.execute('SELECT text FROM notes ORDER BY id')]
        self.answer(200, {'rows': rows, 'files': os.listdir(uploads), 'token': token})

    def do_POST(self):
        text = self.rfile.read(int(self.headers['Content-Length'])).decode()
        if text.endswith('0'):
            open(os.path.join(uploads, text), 'w').close()
        database.execute('INSERT INTO notes (text) VALUES (?)', [text])
        self.answer(201, runner)

    def answer(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


HTTPServer(('127.0.0.1', int(os.environ.get('PORT', '8000'))), Notes).serve_forever()
