import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { outdatedLook } from '../../decisions/candidate/look.ts';
import { askedEntry } from '../../records/requester.ts';
import type { DiscardOrder } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { put } from '../journal.ts';
import { INTAKE_ATTEMPTS } from './intake.ts';

/** Ends the wait of a release. One write does that, so it needs no transaction and waits behind none. */
export async function discardWaiting(
  { journal, ports }: EngineCore,
  request: DiscardOrder,
): Promise<Outcome<'discarded'>> {
  const { target, release } = request;
  for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
    const stored = await journal.read('target', target);
    if (stored?.value.waiting?.subject.release !== release)
      return refused(outdatedLook(target, 'it was discarded, or has been replaced'));
    const { waiting, ...rest } = stored.value;
    const body = { release, revision: waiting.subject.revision };
    const entry = askedEntry(request, { kind: 'look.discarded', subject: target, atMs: ports.clock.wallMs(), body });
    const result = await journal.commit([put('target', target, rest, stored.generation)], [entry]);
    if (result.kind === 'unknown') return refused(refusal('intake-uncertain', result.because));
    if (result.kind === 'committed') return ok('discarded');
  }
  return refused(refusal('intake-uncertain', `The discard met ${INTAKE_ATTEMPTS} conflicts.`));
}
