import assert from 'node:assert/strict';
import type { Fleet } from '../../e2e/lib/fleet.ts';

/** Runs a command that must succeed, and returns its output. */
export async function succeeds(fleet: Fleet, ...words: readonly string[]): Promise<string> {
  const { code, out, err } = await fleet.idunn(...words);
  assert.equal(code, 0, `idunn ${words.join(' ')}\n${out}${err}`);
  return out;
}
