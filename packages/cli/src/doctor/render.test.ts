import assert from 'node:assert/strict';
import { test } from 'node:test';
import { styleOf } from '../render/style.ts';
import { renderDoctor } from './render.ts';

const style = styleOf({ variable: () => undefined, argv: [] }, { write: () => undefined, terminal: true, columns: 80 });

function shown(...names: string[]): string {
  const checks = names.map((check) => ({ check, verdict: 'good', detail: 'answers', remedy: null }) as const);
  return renderDoctor({ schema: 'idunn.doctor/v1', checks }, style).join('\n');
}

test('internal checks are counted only if some are hidden', () => {
  assert.doesNotMatch(shown('postgres shop'), /internal/);
  assert.match(shown('attendant', 'postgres shop'), /1 internal check passed/);
});
