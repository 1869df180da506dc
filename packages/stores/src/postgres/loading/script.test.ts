import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { outlineOf } from './outline.ts';
import { statementsOf } from './script.ts';

function read(script: string, size = script.length) {
  const chunks = Array.from({ length: Math.ceil(script.length / size) }, (_, at) => script.substr(at * size, size));
  return statementsOf(Readable.from(chunks.map((chunk) => Buffer.from(chunk, 'latin1'))));
}

async function split(script: string, size?: number): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const { text, rows } of read(script, size)) {
    let data = '';
    for await (const piece of rows ?? []) data += piece;
    found.push(rows ? `${text}|${data}` : text);
  }
  return found;
}

test('a semicolon ends a statement only outside quotes, comments and bodies, however the file is cut', async () => {
  const statements = [
    String.raw`SELECT 'a;''\', E'\';''\';', "b;""", date'\'`,
    'DO $a$ $$;\n\\! date\n$b$; $a$',
    'SELECT a$b$c, $1',
    'CREATE RULE r AS ON INSERT TO t DO (SELECT 1; SELECT 2)',
    'CREATE FUNCTION f() BEGIN ATOMIC\n SELECT CASE WHEN a THEN "end" END;\n SELECT 2;\nEND',
    'SET standard_conforming_strings = off',
    String.raw`SELECT '\';'`,
  ];
  const copies = 'COPY t FROM stdin;\n\\\\.\n;\xe9\n\\.\nCOPY u FROM stdin;\n\\.\n';
  const script = `-- it's\n\\restrict a\n/* ; /* ' */ ; */${statements.join(';\n')};\n${copies}SELECT 3 -- last`;
  const rest = ['COPY t FROM stdin|\\\\.\n;\xe9\n', 'COPY u FROM stdin|', 'SELECT 3'];
  for (const text of [script, `\xef\xbb\xbf${script.replaceAll('\n', '\r\n')}`])
    for (const size of [text.length, 16, 17, 18, 19, 23])
      assert.deepEqual(await split(text, size), ['\\restrict a', ...statements, ...rest]);
});

test('a script that was cut off is refused', async () => {
  for (const script of [
    "SELECT 'a",
    'COPY t FROM stdin;\n1\n',
    '-- PostgreSQL database dump\nSELECT 1;\n',
    'SELECT (1',
  ])
    await assert.rejects(split(script), /ends too early/, script);
});

test('a meta-command that could reach outside is refused, wherever it stands', async () => {
  for (const script of ['\\! date', 'SELECT 1 \\g | cat', 'SELECT 1; \\i other.sql', "\\copy t from 'file'"])
    await assert.rejects(outlineOf(read(script), 'shop'), /psql’s command/, script);
});

test('of several databases, the only one with tables is chosen, or the one with the service’s name', async () => {
  const part = (name: string): string => `\\connect ${name}\nCREATE TABLE t ();\n`;
  const nameOf = async (script: string) => (await outlineOf(read(script), 'my-shop')).name;
  assert.equal(await nameOf(`${part(`-reuse-previous=on "dbname='a b'"`)}\\connect postgres\n`), 'a b');
  assert.equal(await nameOf(part('my_shop') + part('blog')), 'my_shop');
  await assert.rejects(nameOf(part('shop') + part('blog')), /several databases \(shop, blog\)/);
});
