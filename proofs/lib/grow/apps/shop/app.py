import json
import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import psycopg2
import redis

VERSION = 1

queue = redis.from_url(os.environ['REDIS_URL'], decode_responses=True)
uploads = Path(os.environ.get('UPLOAD_DIR', 'uploads'))
uploads.mkdir(exist_ok=True)


def column(statement, *values):
    with closing(psycopg2.connect(os.environ['DATABASE_URL'])) as database, database:
        cursor = database.cursor()
        cursor.execute(statement, values)
        return [value for [value] in cursor]


class Shop(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == '/notes':
            return self.answer({
                'database': column('SELECT id FROM notes'),
                'uploads': os.listdir(uploads),
                'queue': queue.lrange('jobs', 0, -1),
            })
        if self.path == '/emails':
            return self.answer(column('SELECT DISTINCT email FROM notes'))
        self.answer({'version': VERSION, 'greeting': os.environ.get('GREETING', '')})

    def do_POST(self):
        key = os.path.basename(self.path)
        (uploads / key).write_text(key)
        queue.rpush('jobs', key)
        self.answer(column("INSERT INTO notes VALUES (%s, 'customer@example.org') RETURNING id", key))

    def answer(self, value):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())


if __name__ == '__main__':
    HTTPServer(('127.0.0.1', int(os.environ.get('PORT', '8000'))), Shop).serve_forever()
