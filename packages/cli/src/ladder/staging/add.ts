import { type Answer, answered } from '@idunn/client';
import { isLasting } from '@idunn/kernel';
import { needsKeys, PRODUCTION } from '@idunn/ladder/stagings';
import type { CommonOptions, Context } from '../../context.ts';
import { deploy } from '../../deploy/up.ts';
import { saveDomains } from '../../domains/domain.ts';
import type { Environment } from '../../edge/environment.ts';
import { EXIT } from '../../exit.ts';
import { reject } from '../../follow/submit.ts';
import { addMachineBySsh } from '../../machines/add-server.ts';
import { grantOnMachine } from '../../machines/grant.ts';
import { hostOf } from '../../remote/host.ts';
import { printLines } from '../../render/print.ts';
import { table } from '../../render/table.ts';
import { inFleet } from '../../secrets/secret.ts';
import { stagingDomains } from './domains.ts';
import { readLadder, requestStaging, type StagingResult } from './request.ts';

interface AddStagingOptions extends CommonOptions {
  readonly on?: string;
  readonly domain?: string;
  readonly promotesTo?: string;
  readonly guard?: true;
  readonly accept?: string[];
  readonly agreeToTerms?: true;
  readonly yes?: true;
}

/** `idunn ladder add NAME`. Each step is safe to repeat. */
export const addStaging = (
  environment: Environment,
  service: string,
  name: string,
  options: AddStagingOptions,
): Promise<number> =>
  inFleet(environment, options, async (context) => {
    const target = `${service}-${name}`;
    const added = await prepare(context, service, name, options);
    if (!added.ok) return reject(context, target, added.refusal);
    // The bindings have the lasting consents by now. With any consent, the deployment leaves out the staging's parts.
    const { domain, accept = [], ...others } = options;
    const once = accept.filter((consent) => !isLasting(consent));
    const rest = { ...others, ...(once.length > 0 && { accept: once }) };
    const deploys = await needsDeployment(context, target, options);
    if (!deploys.ok) return reject(context, target, deploys.refusal);
    if (!deploys.value) return EXIT.done;
    const { exit } = await deploy(context, { target, ref: added.value.commit }, { kind: 'other' }, rest);
    if (exit !== EXIT.done || context.json) return exit;
    const ladder = await readLadder(context, service);
    if (!ladder.ok) return exit;
    const upper = ladder.value.next.get(name) ?? PRODUCTION;
    const promotion = `idunn ladder promote ${name} ${upper}`;
    const hasKeys = needsKeys(ladder.value, { action: 'promote', upper });
    const next = [
      [`  idunn up ${target}`, `deploys a new commit to ${name}`],
      [
        `  ${hasKeys ? `IDUNN_ALLOW_GUARDED=1 ${promotion} --allow-guarded` : promotion}`,
        `deploys that same build to ${upper}`,
      ],
      [`  idunn ladder copy ${upper} ${name}`, `gives it a scrubbed copy of ${upper}’s data`],
      ...(domain === undefined ? [[`  idunn domain add ${target} DOMAIN`, 'gives it a public address']] : []),
    ];
    printLines(environment.out, ['', 'Next:', ...table(next)]);
    return exit;
  });

/** The guard and the order hold without a deployment, which would start a staging that is stopped or asleep. */
async function needsDeployment(
  { client }: Context,
  target: string,
  { guard, promotesTo, domain }: AddStagingOptions,
): Promise<Answer<boolean>> {
  if (guard === undefined && promotesTo === undefined) return answered(true);
  const status = await client.status(target);
  if (!status.ok) return status;
  const staging = status.value.targets.find((one) => one.target === target);
  if (staging?.down) return answered(false);
  return answered(domain !== undefined || !(staging?.admitted ?? staging?.static));
}

/** Makes all that the first deployment needs: the machine, the bindings, the domain and the machine's powers. */
async function prepare(
  context: Context,
  service: string,
  name: string,
  options: AddStagingOptions,
): Promise<Answer<StagingResult>> {
  const { on, domain, promotesTo: upper, guard, accept } = options;
  // Check the service's name first, so that a typo does not install Idunn on another server.
  const known = await context.client.status(service);
  if (!known.ok) return known;
  const host = on !== undefined && /[@:]/.test(on) ? hostOf(on) : null;
  const machine = host === null ? answered({ name: on }) : await addMachineBySsh(context, host, { yes: options.yes });
  if (!machine.ok) {
    const remedy = `${machine.refusal.remedy} For further options, run idunn machine add ${on} first.`;
    return { ok: false, refusal: { ...machine.refusal, remedy } };
  }
  const added = await requestStaging(context, service, {
    action: 'add',
    name,
    machine: machine.value.name,
    upper,
    guard,
    ...(accept && { accept }),
  });
  if (!added.ok) return added;
  const hasSeveral = known.value.targets.some(({ project }) => (project?.websites?.length ?? 0) > 1);
  const production =
    domain !== undefined && hasSeveral ? await context.client.domains(service) : answered({ domains: [] });
  if (!production.ok) return production;
  for (const request of domain === undefined ? [] : stagingDomains(domain, production.value.domains)) {
    const saved = await saveDomains(context, `${service}-${name}`, request, { ...options, restart: false });
    if (!saved.ok) return saved;
    const lacking = saved.value.dns.flatMap(({ verdict, detail }) => (verdict === 'here' ? [] : detail));
    if (!context.json) printLines(context.environment.err, [...saved.value.notes, ...lacking]);
  }
  const granted = await grantOnMachine(context, added.value.machine, added.value.services, options);
  return granted.ok ? added : granted;
}
