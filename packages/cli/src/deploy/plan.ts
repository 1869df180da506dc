import { answered } from '@idunn/client';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import type { ArtifactWord } from './artifact-option.ts';
import { broughtArtifacts } from './artifacts.ts';
import { refToDeploy } from './ref.ts';
import { renderDifference } from './render-difference.ts';
import { renderPlan } from './render-plan.ts';

export interface PlanOptions extends CommonOptions {
  readonly ref?: string;
  readonly from?: string;
  readonly rollback?: boolean;
  readonly to?: string;
  readonly artifact?: readonly ArtifactWord[];
}

/** `idunn plan TARGET`: what an `up` or a `rollback` would do now, without touching anything. */
export async function plan(environment: Environment, target: string, options: PlanOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, style } = opened.value;
  const { rollback = false, to = null } = options;
  const ref =
    rollback || to !== null ? answered(null) : await refToDeploy(opened.value, target, { ...options, preview: true });
  if (!ref.ok) return show(opened.value, Promise.resolve(ref), () => []);
  const brought = options.artifact === undefined ? null : await broughtArtifacts(opened.value, options.artifact, null);
  if (brought?.ok === false) return refuse(environment, opened.value.json, brought.refusal);
  const planned =
    rollback || to !== null ? client.anyRollbackPlan(target, to) : client.anyPlan(target, ref.value, brought?.value);
  return show(opened.value, planned, (value) => [...renderPlan(value, style), ...renderDifference(value, style)]);
}
