import type { RevocationPort } from '@idunn/authority';
import type { World } from '../world/world.ts';
import type { EngineInstance } from './engine-instance.ts';

/** The revocations stored outside the record store, which a restore of the records does not affect. */
export const fakeRevocations = ({ revocations }: World, instance: EngineInstance): RevocationPort => ({
  list: async () => [...revocations.values()],
  keep: (record) => instance.effect('keep-revocation', () => void revocations.set(record.build, record)),
  forget: (build) => instance.effect('forget-revocation', () => void revocations.delete(build)),
});
