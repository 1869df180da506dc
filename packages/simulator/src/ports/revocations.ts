import type { RevocationPort } from '@idunn/authority';
import type { World } from '../world/world.ts';
import type { Life } from './life.ts';

/** The copies outside the record store, which a restore of the records leaves alone. */
export const fakeRevocations = ({ revocations }: World, life: Life): RevocationPort => ({
  list: async () => [...revocations.values()],
  keep: (record) => life.effect('keep-revocation', () => void revocations.set(record.build, record)),
  forget: (build) => life.effect('forget-revocation', () => void revocations.delete(build)),
});
