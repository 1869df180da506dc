import type { Handover } from '../../records/handover.ts';
import { bareReplica, deployableOf, launchOf, type Replica } from '../../records/replica.ts';
import { taking } from './bring-back.ts';
import type { ContinuityDecision } from './continuity-decision.ts';
import type { ContinuityEvidence } from './continuity-evidence.ts';

/**
 * What serves without an admission goes on to it as it runs: the same handover once more from its grant on, under the
 * epoch that its row has. Then whatever was admitted before it leaves, with all that is left of its tree (F16).
 */
export function leadOn(e: ContinuityEvidence, replica: Replica): ContinuityDecision {
  const { admitted } = e.target;
  const { activation } = replica.document;
  const position = replica.epoch === null ? null : { epoch: replica.epoch, activation };
  const handover: Handover = {
    direction: admitted?.incarnation === replica.incarnation ? 'back' : 'forward',
    requestId: e.fresh.transaction,
    successor: { subject: deployableOf(replica), launch: launchOf(replica) },
    spent: [],
    relaunches: 0,
    predecessors: admitted === null ? [] : [bareReplica(admitted)],
    move: position === null ? null : { from: position, to: position },
    origin: position,
    echoed: replica.echoed ? [activation] : [],
  };
  const phase = 'incumbent-fenced';
  const begun = taking(e, 'stranded', { phase, passage: handover, stuck: null }, [phase]);
  return { kind: 'persist', record: e.record, begin: { ...begun, activation: null } };
}
