// Lists, adds and removes the jobs of a binding. A change applies at once, without a deployment.
import type { Requester } from '@idunn/authority';
import type { ChangeJobRequest } from '@idunn/client';
import {
  type AnyPlan,
  type Binding,
  type BindingDocument,
  boundJobsOf,
  pinnedRef,
  scheduleWarnings,
  servicesForJobs,
} from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { ApiReply } from '../../access/api/serve.ts';
import { machineReach } from '../../access/page/machine-reach.ts';
import { notAttached } from '../../hosts/machines/refusals.ts';
import { tooOldFor } from '../../hosts/machines/too-old.ts';
import { applyEdit, parseEdited } from '../domains/apply.ts';
import { readBound, readLive } from '../domains/list.ts';
import { fleetWith, type SettingsDeps } from '../settings/save.ts';
import { upcoming } from '../upcoming.ts';
import { withJob } from './text.ts';

const jobsIn = ({ compose }: Binding) => compose?.jobs ?? {};
const servicesIn = (plan: AnyPlan | undefined): readonly string[] => (plan?.launch ? servicesForJobs(plan.launch) : []);

async function readWithJobs(deps: SettingsDeps, target: string): Promise<Outcome<BindingDocument>> {
  const bound = await readBound(deps, target);
  if (!bound.ok || boundJobsOf(bound.value.binding) !== undefined) return bound;
  const remedy = `Write a [[job]] into its recipe, commit that, and run idunn up ${target}.`;
  return refused(refusal('request-invalid', `The jobs of ${target} are part of its recipe.`, { remedy }));
}

/** A job is a command in a container. So the page may set one only where it may open a terminal (I11). */
function whyNotOnPage(binding: Binding, live: AnyPlan | undefined): Refusal | null {
  const reach = machineReach({ binding, launch: live?.launch });
  if (reach.length === 0) return null;
  const { target } = binding;
  const reason = `The dashboard sets no job of ${target}, because it has access to the server: ${reach.join(', ')}.`;
  return refusal('role-insufficient', reason, { remedy: `Run \`idunn job add ${target}\` on your computer.` });
}

export async function listJobSettings(
  deps: SettingsDeps,
  target: string,
): Promise<Outcome<ApiReply<'getJobSettings'>>> {
  const bound = await readWithJobs(deps, target);
  if (!bound.ok) return bound;
  const [{ binding }, { plan }] = [bound.value, await readLive(deps, target)];
  const jobs = Object.entries(jobsIn(binding)).map(([job, { time_zone, timeout_ms, ...rest }]) => ({
    job,
    ...rest,
    timeZone: time_zone,
    timeoutMs: timeout_ms,
  }));
  const locked = whyNotOnPage(binding, plan);
  const lockedOnPage = locked && `${locked.reason} ${locked.remedy}`;
  return ok({ schema: 'idunn.job-settings/v1', target, jobs, services: servicesIn(plan), lockedOnPage });
}

export async function changeJob(
  deps: SettingsDeps,
  target: string,
  { job, settings }: ChangeJobRequest,
  { by, isOnPage }: { readonly by: Requester; readonly isOnPage: boolean },
): Promise<Outcome<ApiReply<'changeJob'>>> {
  const bound = await readWithJobs(deps, target);
  if (!bound.ok) return bound;
  const [{ binding, document }, { plan: live }] = [bound.value, await readLive(deps, target)];
  const exists = Object.hasOwn(jobsIn(binding), job);
  const why = settings === null ? whyNotRemoved(binding, job) : await whyNotSet(deps, binding, isOnPage && { live });
  if (why !== null) return refused(why);

  const text = withJob(document.text, job, settings);
  if (exists && withJob(document.text, job, null) === withJob(document.text, '', null)) {
    const reason = `The binding of ${target} has the job ${job} in another form than a table [compose.jobs.${job}].`;
    return refused(refusal('request-invalid', reason, { remedy: `Change it with idunn edit ${target}.` }));
  }
  const edited = parseEdited(deps, bound.value, text);
  if (!edited.ok) return refused(asOfRequest(edited.refusal));
  const deploys = settings === null ? ok(false) : await needsDeployment(deps, edited.value, live, settings);
  if (!deploys.ok) return deploys;

  // The history is open to every viewer, and a command may hold a token. So it gets only the name.
  const kind = settings === null ? 'job.removed' : exists ? 'job.changed' : 'job.added';
  const history = text === document.text ? [] : [{ kind, body: { job } }];
  const applied = await applyEdit(deps, bound.value, { text, history, deploys: deploys.value, by });
  if (!applied.ok) return applied;

  const saved = boundJobsOf(edited.value.binding)?.filter(({ id }) => id === job) ?? [];
  const times = upcoming(saved, null, deps.context.machine.clock.wallMs())[0]?.times ?? [];
  const done = { 'job.removed': 'Removed', 'job.changed': 'Changed', 'job.added': 'Added' }[kind];
  const notes = [
    `${done} the job ${job} of ${target}.`,
    ...saved.flatMap(({ schedule }) => scheduleWarnings(schedule)),
    ...(settings === null ? [] : outlook(edited.value.binding, live)),
    ...(deploys.value ? [`The live release lacks ${settings?.service}, so its commit is deployed again.`] : []),
  ];
  return ok({ schema: 'idunn.job-change/v1', target, job, notes, times, deployment: applied.value });
}

function whyNotRemoved(binding: Binding, job: string): Refusal | null {
  const names = Object.keys(jobsIn(binding));
  if (names.includes(job)) return null;
  const reason = `${binding.target} has no job ${job}; it has ${names.join(', ') || 'none'}.`;
  return refusal('job-unknown', reason, { remedy: `Run idunn job list ${binding.target}.` });
}

async function whyNotSet(
  { hosts, parts }: SettingsDeps,
  binding: Binding,
  onPage: false | { readonly live: AnyPlan | undefined },
): Promise<Refusal | null> {
  const { target, node, preview_of: production } = binding;
  if (production !== undefined) {
    const remedy = `Try the command with idunn exec ${target}, and add the job to ${production}.`;
    return refusal('request-invalid', `${target} is a preview, and a preview runs no jobs.`, { remedy });
  }
  const locked = onPage ? whyNotOnPage(binding, onPage.live) : null;
  if (locked !== null) return locked;
  const machine = parts.machines?.of(target);
  if (machine && machine.state !== 'attached') return notAttached(machine.name);
  const accepted = await hosts.on(node).jobs?.acceptsBound?.(target);
  if (accepted === undefined) return tooOldFor(node, 'the jobs of a Compose project');
  return accepted.ok ? null : accepted.refusal;
}

/** Nothing was saved, so a fault's file and line would mislead. */
function asOfRequest(why: Refusal): Refusal {
  const { faults } = Object(why.detail) as { readonly faults?: readonly { readonly message: string }[] };
  if (faults === undefined) return why;
  const reason = `${faults.map(({ message }) => message).join('; ')}.`;
  return refusal('request-invalid', reason, { remedy: 'Correct that, and try again. Nothing was saved.' });
}

/**
 * Whether the job's service is one that the live release left out, as that of another profile. Its image must then be
 * built or pulled. Refuses a service that the live commit does not have.
 */
async function needsDeployment(
  deps: SettingsDeps,
  edited: BindingDocument,
  live: AnyPlan | undefined,
  { service }: { readonly service: string },
): Promise<Outcome<boolean>> {
  if (live === undefined || servicesIn(live).includes(service)) return ok(false);
  const { target } = edited.binding;
  const order = { target, fleet: fleetWith(deps, edited), ref: pinnedRef(live) };
  const planned = await deps.drivers.release.planAny(order, deps.signal);
  if (!planned.ok) return planned;
  if (servicesIn(planned.value.plan).includes(service)) return ok(true);
  const reason = `${target} has no service ${service}. It has ${servicesIn(live).join(', ')}.`;
  return refused(refusal('container-unknown', reason, { remedy: 'Name one of them, or deploy that service first.' }));
}

/** What may keep a saved job from running at its times. */
function outlook({ target, workload, route, region }: Binding, live: AnyPlan | undefined): readonly string[] {
  if (workload.workers === false) return [`No job of ${target} runs while its binding has workers = false.`];
  if (live === undefined) return [`${target} is not running. Its jobs run after idunn up ${target}.`];
  const sleeps = `A job does not wake ${target}. After a sleep, one run makes up for the missed times.`;
  return route?.sleep_after === undefined || region !== undefined ? [] : [sleeps];
}
