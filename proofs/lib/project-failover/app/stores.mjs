// The three stores that the app, the worker and the job share.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { Pool } from 'pg';

export const database = new Pool({ host: 'db', user: 'postgres', password: process.env.DB_PASSWORD });
database.on('error', (error) => console.error(error.message));

/** Sends one inline command, and returns the answer's text. */
export async function redis(command) {
  const socket = connect(6379, 'redis');
  await once(socket, 'connect');
  socket.write(`${command}\r\nQUIT\r\n`);
  const answer = Buffer.concat(await socket.toArray()).toString();
  if (answer.startsWith('-')) throw new Error(answer);
  return answer;
}

/** The ids in an answer of Redis. */
export const idsIn = (answer) => answer.match(/^w\d+$/gm) ?? [];

/** A file's content follows from its name, so that an audit can check it. */
const contentOf = (name) => createHash('shake256', { outputLength: 8_000 }).update(name).digest();

export const store = (name) => writeFile(`/uploads/${name}`, contentOf(name), { flush: true });

export const isStored = (name) =>
  readFile(`/uploads/${name}`).then(
    (content) => content.equals(contentOf(name)),
    () => false,
  );
