import { type Outcome, refusal, refused } from '@idunn/kernel';
import type { AnyPlan } from '@idunn/release';

/** The refusal to export, push or promote the build of a plan. `null` unless a preview made it. */
export const refusedForPreview = (plan: AnyPlan | undefined): Outcome<never> | null =>
  plan?.previewOf === undefined
    ? null
    : refused(
        refusal('build-of-preview', `${plan.target} is a preview of ${plan.previewOf}, so its build stays there.`),
      );
