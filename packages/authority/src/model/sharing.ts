import { type Plan, serverStoreOf } from '@idunn/config';
import { canonicalJson } from '@idunn/kernel';

/** What two builds must have in common to use the same files at once; `null` if the plan permits no such use. */
export const sharingOf = ({ state, launch }: Plan): string | null =>
  state?.sharedWriters === undefined
    ? null
    : canonicalJson([
        state.root,
        state.stateId,
        state.stores,
        serverStoreOf(state)?.kind ?? null,
        launch.identity ?? null,
      ]);
