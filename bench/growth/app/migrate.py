"""The release command: it changes the database, so every deployment needs its backup."""

import sqlite3
import sys

with sqlite3.connect(sys.argv[1]) as connection:
    connection.execute("CREATE TABLE IF NOT EXISTS migrations (at TEXT)")
    connection.execute("INSERT INTO migrations VALUES (datetime())")
