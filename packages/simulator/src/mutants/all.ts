import { ABSENCE_MUTANTS } from './absence.ts';
import { CLAIMS_MUTANTS } from './claims.ts';
import { COMMANDS_MUTANTS } from './commands.ts';
import { CONTINUITY_MUTANTS } from './continuity.ts';
import { CONTRACTS_MUTANTS } from './contracts.ts';
import { CRASHES_MUTANTS } from './crashes.ts';
import { DISCLOSURE_MUTANTS } from './disclosure.ts';
import { FLEETS_MUTANTS } from './fleets.ts';
import { GRANTS_MUTANTS } from './grants.ts';
import { INCUMBENTS_MUTANTS } from './incumbents.ts';
import { KINDS_MUTANTS } from './kinds.ts';
import { MIGRATIONS_MUTANTS } from './migrations.ts';
import type { Mutant } from './mutant.ts';
import { POSTGRES_MUTANTS } from './postgres.ts';
import { PROMOTION_MUTANTS } from './promotion.ts';
import { RELATIONS_MUTANTS } from './relations.ts';
import { RESTORED_MUTANTS } from './restored.ts';
import { REVOCATION_MUTANTS } from './revocations.ts';
import { SPARES_MUTANTS } from './spare-activations.ts';
import { STAGES_MUTANTS } from './stages.ts';
import { STOPS_MUTANTS } from './stops.ts';
import { TREES_MUTANTS } from './trees.ts';

/** Every broken variant. The checkers are tested against these. */
export const MUTANTS: readonly Mutant[] = [
  ...PROMOTION_MUTANTS,
  ...DISCLOSURE_MUTANTS,
  ...KINDS_MUTANTS,
  ...TREES_MUTANTS,
  ...FLEETS_MUTANTS,
  ...RESTORED_MUTANTS,
  ...SPARES_MUTANTS,
  ...INCUMBENTS_MUTANTS,
  ...CRASHES_MUTANTS,
  ...CONTINUITY_MUTANTS,
  ...STOPS_MUTANTS,
  ...ABSENCE_MUTANTS,
  ...GRANTS_MUTANTS,
  ...COMMANDS_MUTANTS,
  ...REVOCATION_MUTANTS,
  ...STAGES_MUTANTS,
  ...CLAIMS_MUTANTS,
  ...MIGRATIONS_MUTANTS,
  ...POSTGRES_MUTANTS,
  ...RELATIONS_MUTANTS,
  ...CONTRACTS_MUTANTS,
];
