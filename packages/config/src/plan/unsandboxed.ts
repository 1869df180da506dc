// Asks before code of a new commit runs on the machine itself, only because the machine cannot make a sandbox.

import { asking, consentTo, type Question, type Refusal, unanswered } from '@idunn/kernel';
import { runtimeHas } from '../combinations/runtimes.ts';
import type { AnyPlan } from '../model/site.ts';
import { isAuto, type SandboxInputs } from './auto-runner.ts';

/** For an upgrade: says if the steps of the live plan ran on the machine, and those of the next will not. */
export function sandboxChanges({ runners }: AnyPlan, inputs: SandboxInputs): readonly string[] {
  const isMoved = Object.entries(runners).some(([name, { kind }]) => kind === 'host-native' && isAuto(name, inputs));
  if (!isMoved || inputs.hostFacts.sandboxesSteps === false) return [];
  return [
    'Its next build runs in a sandbox, without the machine’s files and ports. ' +
      'If it needs those, deploy with --accept host-build.',
  ];
}

/** The questions that the binding has not answered. `plan` may be the live one, and then stands for the next. */
export const sandboxQuestions = (plan: AnyPlan, inputs: SandboxInputs): readonly Question[] =>
  unanswered([...ofBuild(plan, inputs), ...ofRehearsal(plan, inputs)], inputs.binding.binding.accept);

function ofBuild({ target, steps, previewOf }: AnyPlan, inputs: SandboxInputs): readonly Question[] {
  // A preview is never built without a sandbox.
  if (inputs.hostFacts.sandboxesSteps === true || previewOf !== undefined) return [];
  if (!steps.some(({ profile }) => isAuto(profile, inputs))) return [];
  const danger =
    `The build of ${target} would run without a sandbox, because its machine cannot make one. ` +
    'Its steps, and the install scripts of its packages, could then reach the machine’s files and ports.';
  return [{ consent: consentTo('host-build'), danger }];
}

function ofRehearsal(plan: AnyPlan, { binding: { binding }, hostFacts }: SandboxInputs): readonly Question[] {
  const { unconfined } = hostFacts;
  if (!unconfined || plan.launch === undefined || plan.launch.isolated !== undefined) return [];
  // A container or a unit confines the copy itself, and an added server is Idunn's own program.
  if (runtimeHas(binding.workload, 'confines-tasks') || binding.source.server !== undefined) return [];
  if (plan.rehearsal === null && !plan.transition?.migrations.some(({ run }) => run)) return [];
  const danger =
    `A new version of ${plan.target} would be tried on its copy without a sandbox, so it could send mail or call ` +
    `other systems with real data. ${unconfined.reason}`;
  return [{ consent: consentTo('host-rehearsal'), danger }];
}

/** `served` is the plan that serves or served last. Its commit starts again without a question. */
export function whyUnsandboxed(plan: AnyPlan, inputs: SandboxInputs, served: AnyPlan | null): Refusal | null {
  if (served?.source.commit === plan.source.commit && served.machine === plan.machine) return null;
  const questions = sandboxQuestions(plan, inputs);
  if (questions.length === 0) return null;
  const otherwise =
    inputs.hostFacts.unconfined?.remedy ?? 'A sandbox needs Linux with bubblewrap, and any agent of this version.';
  return asking('sandbox-not-makeable', questions, { otherwise });
}
