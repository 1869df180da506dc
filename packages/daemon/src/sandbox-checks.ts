import type { DoctorCheck } from '@idunn/client';
import type { Fleet } from '@idunn/release';
import type { Drivers } from './drivers.ts';

/** The sandbox of steps: bad only where a binding needs what is not there. */
export async function stepSandboxCheck({ bindings }: Fleet, drivers: Drivers): Promise<DoctorCheck> {
  const bound = [...bindings].flatMap(([target, { binding }]) =>
    Object.values(binding.runner).some(({ kind }) => kind === 'bubblewrap') ? [target] : [],
  );
  const tried = await drivers.trySandbox();
  if (!tried.ok) {
    const { reason, remedy } = tried.refusal;
    const needed = bound.length === 0 ? 'no binding needs it' : `bound by ${bound.join(', ')}`;
    return { check: 'sandbox', verdict: bound.length === 0 ? 'note' : 'bad', detail: `${reason} (${needed})`, remedy };
  }
  const { limits, filtered } = tried.value;
  const held =
    limits.length === 0 ? 'no step limits can be enforced' : `limits that can be enforced: ${limits.join(', ')}`;
  const detail = `bubblewrap makes one; ${held}; system calls are ${filtered ? '' : 'not '}filtered`;
  return { check: 'sandbox', verdict: 'good', detail, remedy: null };
}

/** The sandbox of rehearsals, which keeps a build that is tried away from the living state. */
export async function rehearsalCheck({ bindings }: Fleet, drivers: Drivers): Promise<DoctorCheck> {
  const check = 'rehearsals';
  const tried = await drivers.rehearsalSandbox();
  if (tried.ok) {
    return {
      check,
      verdict: 'good',
      detail: 'a build is tried on a copy, and sees nothing of the state',
      remedy: null,
    };
  }
  const { reason, remedy } = tried.refusal;
  const stateful = [...bindings].flatMap(([target, { binding }]) => (binding.state === undefined ? [] : [target]));
  const detail =
    `${reason} An unmodified program is rehearsed only if it takes every state path from a slot` +
    (stateful.length === 0 ? '; no binding has a state' : `; states: ${stateful.join(', ')}`);
  return { check, verdict: 'note', detail, remedy };
}
