import os

import psycopg2

with psycopg2.connect(os.environ['DATABASE_URL']) as database:
    database.cursor().execute('CREATE TABLE IF NOT EXISTS notes (id text PRIMARY KEY, email text NOT NULL)')
