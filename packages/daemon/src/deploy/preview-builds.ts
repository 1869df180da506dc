import { type AnyPlan, launchHas } from '@idunn/config';
import { type Outcome, refusal, refused } from '@idunn/kernel';

/** The refusal to export, push or promote the build of a plan. `null` except for a preview or a project. */
export function refusedToLeave(plan: AnyPlan | undefined): Outcome<never> | null {
  if (plan?.previewOf !== undefined) {
    const reason = `${plan.target} is a preview of ${plan.previewOf}, so its build stays there.`;
    return refused(refusal('build-of-preview', reason));
  }
  if (plan === undefined || !launchHas(plan.launch, 'keeps-images')) return null;
  return refused(
    refusal('build-of-project', `${plan.target} is a Compose project, so its images stay on this machine.`),
  );
}
