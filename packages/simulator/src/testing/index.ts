export { ownFaults } from '../checkers/check.ts';
export { oneWriter } from '../checkers/one-writer.ts';
export type { EngineInstance } from '../ports/engine-instance.ts';
export { GATED } from '../scenario.ts';
export { commitOf, planFor, sealedFor, type TargetShape } from '../world/sources.ts';
export type { World } from '../world/world.ts';
