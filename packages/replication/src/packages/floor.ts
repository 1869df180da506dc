import { type AnyPlan, type Binding, isStaticBinding, isStaticPlan, type Plan, traitsOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { FORMAT_3, FORMAT_4 } from '@idunn/region';
import { carriesImages } from './encrypted.ts';

/**
 * Refuses a plan that uses features which the oldest Idunn allowed in the region (the floor) lacks. An older member
 * would start the plan without those features, or fail to route it. Other new keys of the binding need no entry here,
 * because an older member reports that it cannot take such a service.
 */
export function checkPlanFitsFloor(plan: AnyPlan, floor: number | undefined): Outcome<null> {
  const newerFeatures = [
    ...(floor === 1 && !isStaticPlan(plan) ? partsOfFormat2(plan) : []),
    ...(floor !== undefined && floor < FORMAT_4 && failsOverUnfenced(plan) ? ['a failover without any fence'] : []),
    ...(floor !== undefined && floor < FORMAT_3 ? partsOfFormat3(plan) : []),
    ...(floor !== undefined && floor < FORMAT_4 ? partsOfFormat4(plan) : []),
  ];
  if (newerFeatures.length === 0) return ok(null);
  const featureList = newerFeatures.join(', ');
  const reason = `${plan.target} uses ${featureList}, and its region still allows an older Idunn without that.`;
  return refused(refusal('versions-differ', reason, { remedy: 'Run idunn region upgrade, and deploy again.' }));
}

/** An older home would keep that permission in the claim when a release adds a database. */
const failsOverUnfenced = (plan: AnyPlan): boolean =>
  plan.region?.failsOverOnSilence === true && (isStaticPlan(plan) || plan.state === null);

/** No plan says that its service sleeps, and an older member would refuse the binding only at the failover. */
export function checkSleepFitsFloor(binding: Binding, floor = FORMAT_4): Outcome<null> {
  if (floor >= FORMAT_4 || binding.route?.sleep_after === undefined || isStaticBinding(binding)) return ok(null);
  const reason = `${binding.target} uses route.sleep_after, and its region still allows an older Idunn without that.`;
  return refused(refusal('versions-differ', reason, { remedy: 'Run idunn region upgrade, and deploy again.' }));
}

function partsOfFormat4(plan: AnyPlan): readonly string[] {
  if (carriesImages(plan)) return ['Docker Compose'];
  return plan.region?.isServer === true || plan.region?.beside !== undefined ? ['an added server'] : [];
}

function partsOfFormat3(plan: AnyPlan): readonly string[] {
  if (isStaticPlan(plan)) return ['a static release'];
  return [
    // As a former home, an older member would not know that the database has moved on without it.
    ...(traitsOf(plan.state).hasServer ? ['a database server'] : []),
    ...(plan.graph === undefined ? [] : ['dependencies, ordering or conflicts']),
  ];
}

function partsOfFormat2(plan: Plan): readonly string[] {
  const { writable, manager, companions, jobs } = plan.launch;
  return Object.entries({
    'scratch paths or mounted stores': writable,
    'service.error_pages': plan.errorPages,
    'service.port or a writable image':
      manager?.driver === 'container' ? (manager.port ?? manager.writable) : undefined,
    'route.sticky': plan.route?.sticky,
    'an OCI package': plan.package,
    [`companions or jobs with the driver ${manager?.driver}`]:
      manager?.driver === 'systemd' ? undefined : manager && (companions ?? jobs),
  }).flatMap(([name, value]) => (value === undefined ? [] : name));
}
