// A service on MySQL with uploads. `release` applies migrations.json; `web` stores a post as a row and as a file.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import mysql from 'mysql2/promise';

const { DATABASE_URL, PORT, UPLOADS } = process.env;
const pool = mysql.createPool(DATABASE_URL);
const ask = async (sql, values) => (await pool.query(sql, values))[0];

if (process.argv[2] === 'release') {
  await ask('CREATE TABLE IF NOT EXISTS done (n int PRIMARY KEY)');
  const all = JSON.parse(readFileSync(new URL('migrations.json', import.meta.url), 'utf8'));
  for (let n = (await ask('SELECT n FROM done')).length; n < all.length; n++) {
    for (const sql of all[n]) await ask(sql);
    await ask('INSERT INTO done VALUES (?)', [n]);
  }
  await pool.end();
} else {
  mkdirSync(UPLOADS, { recursive: true });
  const answer = async ({ method }, response) => {
    if (method === 'POST')
      writeFileSync(`${UPLOADS}/${(await ask("INSERT INTO posts (body) VALUES ('')")).insertId}`, '');
    const rows = await ask('SELECT 1 FROM posts').catch(() => null);
    response.writeHead(rows ? 200 : 500).end(JSON.stringify([rows?.length, readdirSync(UPLOADS).length]));
  };
  createServer((request, response) => void answer(request, response)).listen(Number(PORT), '127.0.0.1');
}
