import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { isSecretReference } from '../binding/secrets.ts';
import { faultAt } from '../configuration/document.ts';
import type { ConfigFault } from '../configuration/fault.ts';
import { isNot, type Unsupported, unsupportedFaults } from '../configuration/features.ts';
import { fieldName, type Path } from '../configuration/path.ts';
import { isLoopback } from '../model/graph.ts';
import { startKindOf } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan } from '../model/site.ts';
import { writableAsked } from '../recipe/check-writable.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { plannedSecrets, withCommandSecrets } from './secrets.ts';

const UNSUPPORTED: readonly Unsupported[] = [
  { at: ['workload', 'driver'], when: (driver) => driver === 'static-release', feature: 'static releases' },
  { at: ['workload', 'driver'], when: isNot('process', 'static-release'), feature: 'process managers and containers' },
  { at: ['runner', '*', 'kind'], when: (kind) => kind === 'container', feature: 'build steps in containers' },
  { at: ['runner', '*', 'kind'], when: (kind) => kind === 'dockerfile', feature: 'builds of a Dockerfile' },
  { at: ['replicas'], when: isNot(1), feature: 'replicas' },
  { at: ['region'], feature: 'services of a region' },
  { at: ['tenant'], feature: 'targets of a tenant' },
  { at: ['steward'], feature: 'stewards' },
  { at: ['prebuilt'], feature: 'prebuilt artifacts' },
  { at: ['source', 'push'], when: isNot(false), feature: 'pushed commits' },
  { at: ['source', 'builders', 0], feature: 'builds of other fleets' },
  { at: ['interpreter', '*', 'compile'], when: isNot(false), feature: 'compiled files' },
  { at: ['state', 'transition'], when: isNot('none'), feature: 'migrations' },
  ...['on_deploy', 'root', 'schedule'].map((field) => ({
    at: ['state', `backup_${field}`],
    when: isNot(false),
    feature: 'backups',
  })),
  {
    at: ['external_capability', '*', 'endpoint'],
    when: (endpoint) => isLoopback(String(endpoint).replace(/^\[|\]?:\d+$/g, '')),
    feature: 'providers on loopback, which the daemon cannot probe,',
  },
];

const onMachine = (features: readonly Unsupported[], node: string): readonly Unsupported[] =>
  features.map((one) => ({ ...one, feature: `${one.feature} on another machine (${node})` }));

/** What a binding asks that no agent can do. None of it needs the machine or the source (F1). */
export function checkBindingForAgent({ binding, document }: BindingDocument): readonly ConfigFault[] {
  const { node, source, route, secret } = binding;
  const faults = [...unsupportedFaults(document, onMachine(UNSUPPORTED, node))];
  if (route !== undefined) {
    faults.push(faultAt(document, ['route'], 'route-on-machine', `a target on ${node} can have no [route]`));
  }
  for (const { deploy_key: key, token } of [source, ...source.submodule]) {
    const name = (key ?? token)?.secret;
    if (name === undefined || (secret[name]?.file ?? secret[name]?.command) === undefined) continue;
    const message = `the daemon reads the origin with ${name}, and this is a path on ${node}: make it a stored secret`;
    faults.push(faultAt(document, ['secret', name], 'secret-unusable', message));
  }
  return faults;
}

/** What only the compiled plan shows. */
export function checkPlanForAgent(
  plan: AnyPlan,
  asked: RecipeDocument,
  { binding, document }: BindingDocument,
  canGate: boolean,
): readonly ConfigFault[] {
  const { node } = binding;
  const faults = [
    ...unsupportedFaults(asked.document, onMachine([{ at: ['contract', 0], feature: 'contracts' }], node)),
  ];
  const secrets = withCommandSecrets(plannedSecrets(plan));
  for (const name of new Set(secrets.flatMap((one) => ('storedFor' in one ? [one.name] : [])))) {
    const message = `${name} is a stored secret, and those never leave this machine: name a file on ${node}`;
    faults.push(faultAt(document, placeOfSecret(binding, name), 'feature-not-yet-supported', message));
  }
  const [writable] = canGate ? [] : writableAsked(asked.recipe);
  if (writable !== undefined) {
    const message = `${fieldName(writable.at)} needs a mount namespace of Linux, and ${node} has none`;
    faults.push(faultAt(asked.document, writable.at, 'feature-not-yet-supported', message));
  }
  if (!canGate && !isStaticPlan(plan) && startKindOf(plan) === 'gated') {
    const message = `an attended program with state needs a rehearsal and a gated start, and ${node} has neither`;
    faults.push(faultAt(document, ['state'], 'feature-not-yet-supported', message));
  }
  return faults;
}

function placeOfSecret({ secret, environment }: Binding, name: string): Path {
  if (Object.hasOwn(secret, name)) return ['secret', name];
  const variable = Object.entries(environment).find(([, value]) => isSecretReference(value) && value.secret === name);
  return variable === undefined ? ['node'] : ['environment', variable[0]];
}
