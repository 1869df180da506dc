import { type Refusal, refusal } from '@idunn/kernel';

/**
 * Refuses names under `replaces` that match no unit or task. Such a name may be misspelt, and then the real unit or
 * task would still start the program.
 */
export function whyMissing(missing: readonly string[]): Refusal | null {
  if (missing.length === 0) return null;
  const names = missing.join(', ');
  const reason = `agent.toml replaces ${names}, and the agent’s user has no such user unit or scheduled task.`;
  const remedy = 'Correct the name. If it was deleted, or is a system unit that is off, take it out of replaces.';
  return refusal('replaced-still-starts', reason, { remedy });
}
