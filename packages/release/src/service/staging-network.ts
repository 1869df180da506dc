// Idunn cannot take the network from a recipe's staging, as it does from a project's. So it asks (D5). Pure.
import { type AnyPlan, type Binding, isClosedStaging } from '@idunn/config';
import { asking, consentTo, type Refusal } from '@idunn/kernel';

/** `null` for a static site, which runs no code. Any program may send mail, or keep a schedule of its own. */
export function whyStagingAsks(binding: Binding, { launch }: AnyPlan): Refusal | null {
  // An added server runs none of production's code.
  if (launch === undefined || binding.source.server !== undefined || !isClosedStaging(binding)) return null;
  const { target, staging_of: production } = binding;
  const danger =
    `${target} would run the code of ${production} with a network. ` +
    'It could reach real customers through any address in the code, the variables or a copy of the data.';
  const withoutWorkers = 'With workers = false under [workload], it runs no workers or jobs.';
  const otherwise = `Check idunn env list ${target}. ${withoutWorkers}`;
  return asking('not-admitted', [{ consent: consentTo('network'), danger }], { otherwise });
}
