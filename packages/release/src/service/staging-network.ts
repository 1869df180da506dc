// Idunn cannot take the network from a recipe's staging, as it does from a project's. So it asks (D5). Pure.
import { type AnyPlan, type Binding, isClosedStaging } from '@idunn/config';
import { asking, consentTo, type Refusal } from '@idunn/kernel';

/** `null` unless the staging would run workers or jobs. Those act without anybody having tried them. */
export function whyStagingAsks(binding: Binding, { launch }: AnyPlan): Refusal | null {
  const works = launch !== undefined && (launch.companions ?? launch.jobs) !== undefined;
  if (!works || !isClosedStaging(binding)) return null;
  const { target, staging_of: production } = binding;
  const danger =
    `${target} would run the workers and jobs of ${production} with a network. ` +
    'They could reach real customers through any address in the code or the variables.';
  const otherwise = `To run none of them, set workers = false under [workload] with idunn edit ${target}.`;
  return asking('not-admitted', [{ consent: consentTo('network'), danger }], { otherwise });
}
