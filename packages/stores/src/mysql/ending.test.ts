import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { messageOf } from '@idunn/kernel';
import { readToEnd } from './ending.ts';

const BODY = ['CREATE TABLE `t` (a text);', "INSERT INTO `t` VALUES ('SET x=@OLD_CHARACTER_SET_CLIENT; COMMIT;');"];
const SAVE = '/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;';
const RESTORE = '/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;';
const OUTLINES = {
  mysqldump: ['-- MySQL dump 10.13', SAVE, ...BODY, RESTORE, '-- Dump completed on 2026-01-01'],
  'mysqldump --skip-comments': ['/*M!999999\\- enable the sandbox mode */', SAVE, ...BODY, RESTORE],
  phpMyAdmin: ['-- phpMyAdmin SQL Dump', 'SET SQL_MODE = "";', 'START TRANSACTION;', SAVE, ...BODY, 'COMMIT;', RESTORE],
  Adminer: ['-- Adminer 5.3.0 MariaDB 10.11.10 dump', 'SET NAMES utf8;', ...BODY, '-- 2026-01-01 12:00:00 UTC'],
  'a tool that restores with IFNULL': [
    '/*!40014 SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0 */;',
    'SET @OLD_SQL_MODE=@@SQL_MODE;',
    ...BODY,
    'SET SQL_MODE=@OLD_SQL_MODE;',
    '/*!40014 SET FOREIGN_KEY_CHECKS=IFNULL(@OLD_FOREIGN_KEY_CHECKS, 1) */;',
  ],
};

const endOf = (lines: readonly string[]): Promise<string> =>
  readToEnd(Readable.from(lines.map((line) => Buffer.from(`${line}\r\n`))), async () => {}).catch(messageOf);

for (const [tool, lines] of Object.entries(OUTLINES)) {
  test(`a dump of ${tool} is whole only with its last line`, async () => {
    assert.equal(await endOf(lines), 'whole');
    for (let kept = 1; kept < lines.length; kept++) assert.equal(await endOf(lines.slice(0, kept)), 'it is cut off');
  });
}

test('a script without marks may be whole, unless it leaves a lock behind', async () => {
  assert.equal(await endOf(BODY), 'unknown');
  assert.equal(await endOf(['LOCK TABLES t WRITE;', ...BODY]), 'it is cut off');
});

test('the line that the refusal names lets a shortened dump pass', async () => {
  assert.equal(await endOf([SAVE, ...BODY, '-- Dump completed']), 'whole');
});
