import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RehearsalRequest, WorkloadPort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import {
  type BackupDriver,
  type ForeignStore,
  fileNameOf,
  packOriginals,
  returnStores,
  startHelper,
  whyNoWayBack,
  withOriginals,
} from '@idunn/stores';
import { prepareBackupDirectory } from '../backups/backups.ts';
import type { HostOptions } from '../options.ts';

/** The stores of a service that Idunn does not run yet, and the manifest of their backup. */
interface Originals {
  readonly id: string;
  readonly stores: readonly ForeignStore[];
  readonly facts: Parameters<typeof packOriginals>[1]['facts'];
}

interface MoveRehearsal extends Originals {
  /** The state that the backup is restored into. */
  readonly state: StateContract;
  /** The start to rehearse on the copy, if the plan has a rehearsal. */
  readonly start: RehearsalRequest | null;
}

export type HostAdoption = ReturnType<typeof createAdoption>;

/** Moves the data of an adopted service into a state, and back. */
export const createAdoption = (
  { directories, clock }: HostOptions,
  backup: BackupDriver,
  workload: Pick<WorkloadPort, 'rehearse'>,
) => ({
  whyNoWayBack,

  /** Does each step of the move on a copy of the live stores, and times it. `helperMs` is one helper's start time. */
  rehearse({ id, stores, facts, state, start }: MoveRehearsal, signal: AbortSignal) {
    const context = () => backup.scratch.contextOf(id, signal);
    const begunMs = clock.monotonicMs();
    type Measured = Record<'bytes' | 'dataMs' | 'helperMs', number> & { startMs: number | null };
    return withOriginals<Measured>(backup.scratch, { id, stores, isLive: true }, signal, async (root) => {
      const file = join(dirname(root), 'rehearsal.tar.gz');
      const bytes = await packOriginals(root, { draft: `${file}.partial`, file, facts }, context());
      if (!bytes.ok) return bytes;
      const packedMs = clock.monotonicMs();
      const checked = await backup.check({ id: `${id}-check`, file, state }, signal);
      if (!checked.ok) return checked;
      const checkedMs = clock.monotonicMs();
      // A restore first backs up what an earlier adoption has left in the state root.
      const backups = stores.some(({ path }) => existsSync(join(state.root, path))) ? 2 : 1;
      const dataMs = (packedMs - begunMs) * backups + checkedMs - packedMs;
      await startHelper(dirname(root), context());
      const helpedMs = clock.monotonicMs();
      const measured = { bytes: bytes.value, dataMs, helperMs: helpedMs - checkedMs };
      if (start === null) return ok({ ...measured, startMs: null });
      const passed = await workload.rehearse({ ...start, state: { ...start.state, root } }, signal);
      return passed.ok ? ok({ ...measured, startMs: clock.monotonicMs() - helpedMs }) : passed;
    });
  },

  /** Writes the stores of the stopped service into a backup. */
  async pack(
    { id, stores, facts }: Originals,
    location: Parameters<typeof prepareBackupDirectory>[1],
    signal: AbortSignal,
  ): Promise<Outcome<{ readonly file: string }>> {
    const file = join(await prepareBackupDirectory(directories, location), fileNameOf(facts));
    const draft = join(dirname(file), `.${id}.partial`);
    const packed = await withOriginals(backup.scratch, { id, stores, isLive: false, draft }, signal, (root) =>
      packOriginals(root, { draft, file, facts }, backup.scratch.contextOf(id, signal)),
    );
    return packed.ok ? ok({ file }) : packed;
  },

  /** Replaces the originals by the state's stores. Returns where the replaced ones are kept. */
  giveBack: (request: Parameters<typeof returnStores>[0], signal: AbortSignal) =>
    backup.inTurn(request.root, () => returnStores(request, backup.scratch.contextOf(request.id, signal))),
});
