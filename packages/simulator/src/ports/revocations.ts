import type { RevocationPort } from '@idunn/authority';
import type { World } from '../world/world.ts';
import type { Life } from './life.ts';

/** The revocations stored outside the record store, which a restore of the records does not affect. */
export const fakeRevocations = ({ revocations }: World, life: Life): RevocationPort => ({
  list: async () => [...revocations.values()],
  keep: (record) => life.effect('keep-revocation', () => void revocations.set(record.build, record)),
  forget: (build) => life.effect('forget-revocation', () => void revocations.delete(build)),
});
