// Asks before a deployment whose service would write where no backup reaches (D2). Pure.
import { type AnyPlan, type Binding, projectOf } from '@idunn/config';
import { asking, consentTo, holdsNoData, type Question, type Refusal, unanswered } from '@idunn/kernel';

/** A service with a recipe keeps its data in stores, and Idunn copies nothing else. */
const mountQuestions = ({ target, workload }: Binding, plan: AnyPlan): readonly Question[] =>
  workload.mount
    .filter(({ source }) => writtenBy(plan).includes(source) && !holdsNoData(source))
    .map(({ source }) => ({
      consent: consentTo('no-backup', source),
      danger: `${target} may write to ${source}, which lies outside its stores, and so no backup would hold that.`,
    }));

/** The storage outside its state that a plan lets the service write. */
function writtenBy(plan: AnyPlan): readonly string[] {
  if (!('state' in plan)) return [];
  const { manager } = plan.launch;
  const mounts = manager !== undefined && 'mounts' in manager ? manager.mounts : [];
  return plan.state?.project?.unprotected ?? mounts.flatMap(({ source, writable }) => (writable ? source : []));
}

/**
 * `ofProject` are the questions that the project's machine has found. The version that served last may always start
 * again, as after `down` or with a changed variable, unless it gets more storage.
 */
export function whyUnsaved(
  binding: Binding,
  { plan, served }: { readonly plan: AnyPlan; readonly served: AnyPlan | null },
  ofProject: readonly Question[] = [],
): Refusal | null {
  const isServed =
    served?.source.commit === plan.source.commit && writtenBy(plan).every((one) => writtenBy(served).includes(one));
  const questions = isServed ? [] : unanswered([...ofProject, ...mountQuestions(binding, plan)], binding.accept);
  if (questions.length === 0) return null;
  if (projectOf(plan.launch) === null)
    return asking('workload-not-granted', questions, {
      otherwise: 'Keep data in a store of the recipe, or make the mount read-only.',
    });
  const otherwise =
    'Mount it with :ro if the app only reads it, or mount only the app’s own folder. ' +
    'If it fits, "PATH" = "copy" under [state.folders] of the binding includes it.';
  return asking('compose-not-granted', questions, { otherwise });
}
