import { answered, CANDIDATE, evidence, launchOf, NEW, OLD, PREPARED, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { Effect } from '../steps/effects.ts';
import type { DeployEvidence } from '../steps/evidence.ts';

export const warming = transaction({ phase: 'warming', subject: NEW.subject, launch: CANDIDATE });
export const plan = NEW.subject.plan;
export const old = launchOf(OLD, 'act-old', 11);
export const step = (e: Partial<DeployEvidence>, record = warming) =>
  decide(record, evidence({ answers: PREPARED, ...e }));
/** What a refusal becomes once the last words were gathered. */
export const givenUp = (e: Partial<DeployEvidence>, record = warming, more: DeployEvidence['answers'] = {}) => {
  const diagnosis: Effect = { kind: 'diagnosis', activation: 'act-new', correlation: null };
  const decision = step(
    {
      ...e,
      answers: {
        ...PREPARED,
        ...answered([diagnosis, { exit: null, log: [], presence: null, reading: null }]),
        ...more,
      },
    },
    record,
  );
  return decision.kind === 'persist' && decision.state.phase === 'aborting' ? decision.state.why.code : decision.kind;
};
