import { type AnyPlan, type PlannedStep, programsOf, type RunnerGrant } from '@idunn/config';
import { type Digest, digestJson } from '@idunn/kernel';
import type { TreeListing } from './listing.ts';

export interface KeyFacts {
  readonly step: PlannedStep;
  readonly grant: RunnerGrant;
  readonly inputs: TreeListing;
  readonly tools: Readonly<Record<string, string>>;
}

/**
 * Derives the cache key from everything that the step is given. Time, output and memory limits are excluded, because
 * they do not change the result.
 */
export function cacheKey(plan: AnyPlan, { step, grant, inputs, tools }: KeyFacts): Digest {
  const programs = plan.launch === undefined ? [] : programsOf(plan.launch);
  return digestJson({
    schema: 'idunn.step-key/v1',
    target: plan.target,
    clearedBy: plan.cacheClearedBy ?? null,
    step: { id: step.id, argv: step.argv, cwd: step.cwd, outputs: step.cache?.outputs ?? [] },
    inputs,
    pinned: plan.inputs.map(({ id, sha256 }) => ({ id, sha256 })),
    runner: { ...grant, limits: null },
    tools,
    // A native module is compiled for the interpreter that will load it.
    interpreters: programs.flatMap((program) => (program.kind === 'interpreter' ? program.digest : [])),
  });
}
