import { createHash } from 'node:crypto';
import { POSTGRES_SITUATIONS, type Situation } from '@idunn/stores/testing';

/** About two thirds of the features, the same for the same seed. */
export const featuresOf = (seed: string): readonly (readonly [name: string, Situation])[] =>
  Object.entries(POSTGRES_SITUATIONS).filter(
    ([name]) => createHash('sha256').update(`${seed} ${name}`).digest().readUInt8() < 170,
  );
