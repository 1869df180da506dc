import { StoreFault } from '@idunn/kernel';
import { LostAnswer } from '../ports/engine-instance.ts';
import { absence } from './absence.ts';
import { batches } from './batches.ts';
import { claimed } from './claimed.ts';
import { commands } from './commands.ts';
import { continuity } from './continuity.ts';
import { contracts } from './contracts.ts';
import { crashProof } from './crash-proof.ts';
import { disclosed } from './disclosed.ts';
import { staysDown } from './down.ts';
import { endings } from './endings.ts';
import { cut } from './finished-requests.ts';
import { freezes } from './freezes.ts';
import { gated } from './gated.ts';
import { grants } from './grants.ts';
import { incumbent } from './incumbent.ts';
import { migrations } from './migrations.ts';
import { noReplay } from './no-replay.ts';
import { nothingLost } from './nothing-lost.ts';
import { observedNotConfigured } from './observed.ts';
import { oneState } from './one-state.ts';
import { oneWriter } from './one-writer.ts';
import { paged } from './paged.ts';
import { postgres } from './postgres.ts';
import { preconditions } from './preconditions.ts';
import { related } from './related.ts';
import { exchangedAlone } from './restore-swap.ts';
import { restored } from './restored.ts';
import { revocations } from './revocations.ts';
import { apart } from './runs-alone.ts';
import { sameState } from './same-state.ts';
import { sealed } from './sealed.ts';
import { sharedFiles } from './shared-files.ts';
import { silence } from './silence.ts';
import { stages } from './stages.ts';
import { twoAuthorities } from './two-authorities.ts';
import type { Judged, Violation } from './types.ts';

const ASKED_AGAIN: ReadonlySet<string> = new Set(['collect', 'start-job', 'stop-job', 'keep-revocation']);

/** Runs every checker over one run. The checkers judge the simulated world and its ledger. */
export const check = (judged: Judged): readonly Violation[] => [
  ...oneWriter(judged.world),
  ...oneState(judged.world),
  ...sameState(judged.world),
  ...restored(judged.world),
  ...sealed(judged.world),
  ...twoAuthorities(judged),
  ...observedNotConfigured(judged.world),
  ...disclosed(judged),
  ...noReplay(judged.world),
  ...crashProof(judged),
  ...incumbent(judged),
  ...gated(judged.world),
  ...exchangedAlone(judged),
  ...migrations(judged),
  ...postgres(judged),
  ...sharedFiles(judged),
  ...apart(judged),
  ...cut(judged),
  ...freezes(judged),
  ...continuity(judged),
  ...paged(judged),
  ...absence(judged),
  ...silence(judged),
  ...grants(judged),
  ...nothingLost(judged),
  ...commands(judged.world),
  ...preconditions(judged.world),
  ...batches(judged.world),
  ...endings(judged),
  ...staysDown(judged),
  ...revocations(judged),
  ...stages(judged),
  ...claimed(judged),
  ...related(judged),
  ...contracts(judged),
  ...ownFaults(judged),
];

/**
 * An exception in Idunn's own code is a defect, however the run ended. Two kinds of exception are excused: a
 * `StoreFault`, and a lost reply to an effect in `ASKED_AGAIN`. Idunn recovers from those lost replies: for example, it
 * repeats a collection at the next conclusion, and checks a job's process after starting or stopping it.
 */
export const ownFaults = ({ world, faults }: Pick<Judged, 'world' | 'faults'>): readonly Violation[] =>
  faults
    .filter((fault) => !(fault instanceof StoreFault))
    .filter((fault) => !(fault instanceof LostAnswer && ASKED_AGAIN.has(fault.effect)))
    .map((fault) => ({
      of: 'fault',
      atMs: world.time.nowMs,
      detail: fault instanceof Error ? (fault.stack ?? '') : String(fault),
    }));
