import type { Refusal } from '@idunn/kernel';
import type { Disagreement, IncarnationKey } from '@idunn/readiness';
import type { MigrationView } from '../../records/migration.ts';

/** Fields whose type is narrower in the engine than in the API, by their name at any depth. */
interface Narrowed {
  readonly incarnation: IncarnationKey;
  readonly disagreements: readonly Disagreement[];
  readonly migration: MigrationView;
  readonly refusal: Refusal;
  readonly lastFailure: Refusal;
  readonly away: Refusal;
}

/**
 * A shape of the API as the engine builds it: read-only, and with the types of `Narrowed` and of `More`. The schemas in
 * `@idunn/schemas` describe the fields.
 */
export type EngineView<Shape, More = object> = {
  readonly [K in keyof Shape]: K extends keyof (Narrowed & More)
    ? (Narrowed & More)[K] | Extract<Shape[K], null>
    : EngineView<Exclude<Shape[K], undefined>, More>;
};
