import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Evidence } from '../evidence.ts';
import type { Outcome } from '../refusal.ts';

export function given<T>(answer: Outcome<T> | Evidence<T>): T {
  assert.ok('value' in answer, JSON.stringify(answer));
  return answer.value;
}

export async function until(what: string, holds: () => unknown, withinMs = 120_000): Promise<void> {
  const dueMs = performance.now() + withinMs;
  while (!(await holds())) {
    assert.ok(performance.now() < dueMs, `never: ${what}`);
    await pause(10);
  }
}
