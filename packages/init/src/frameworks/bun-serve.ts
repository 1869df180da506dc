import { anyOf, evidence, sources } from '../facts.ts';
import { packageManager } from '../stacks/node/managers.ts';
import type { Framework } from './framework.ts';

/** Bun also serves a default export that has `fetch`, such as a Hono app. */
const SERVES = anyOf(/\bBun\.serve\(/, /\bserve\b[^}]*\}\s*from\s*["']bun["']/, /\bnew Hono\b/);

/** Bun's own server listens at PORT, unless the source names a port. */
export const bunServe: Framework = {
  name: 'Bun’s HTTP server',
  language: 'node',
  detect(facts) {
    const texts = packageManager(facts).program === 'bun' ? sources(facts) : [];
    const found = evidence(texts, /\bport\s*:\s*\d/) === null ? evidence(texts, SERVES) : null;
    return found === null ? null : `${found.where} starts it`;
  },
  starts: () => [],
  settings: () => ({}),
};
