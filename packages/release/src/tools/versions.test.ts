import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ToolName } from '@idunn/kernel';
import { chooseVersion } from './versions.ts';

const OFFERED = ['3.1.9', '3.12.10', '3.12.2', '3.12.9', '3.14.0rc1', '3.13.1', '22.12.0', '22.17.1'];

function chosen(name: ToolName, asked: string): string {
  const found = chooseVersion(name, asked, OFFERED);
  return found.ok ? found.value : found.refusal.remedy;
}

test('a version is the newest that fits, else the nearest of its release line, else refused with the nearest', () => {
  assert.equal(chosen('python', '3.12'), '3.12.10');
  assert.equal(chosen('python', '3.1'), '3.1.9');
  assert.equal(chosen('python', '3.12.4'), '3.12.9');
  assert.equal(chosen('python', '3.12.99'), '3.12.10');
  assert.equal(chosen('node', '22.12.5'), '22.12.0');
  assert.equal(chosen('node', '22.14.0'), '22.17.1');
  assert.match(chosen('python', '3.11'), /python = "3\.12\.2", the nearest.*Dockerfile/);
  assert.match(chosen('python', '3.14'), /the nearest/);
  assert.match(chosen('node', '98'), /node = "22\.17\.1"/);
  assert.equal(chosen('redis', '99'), 'Take the nearest: idunn add redis 22.17.1');
});
