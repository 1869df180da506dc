import { type AdoptionRehearsal, type Answer, answered } from '@idunn/client';
import type { Facts } from '@idunn/init';
import type { InstallContext } from '../system/context.ts';
import { holdersOf, processesIn } from './edge/processes.ts';
import { addressOf, listOf } from './fitness.ts';
import type { Adoption } from './phases.ts';
import type { Data, Service } from './service.ts';
import type { Named } from './stores.ts';
import { leftBehind, matchStores } from './stores.ts';
import { statusOf } from './transact.ts';
import { decline } from './why.ts';

/** All that is known of a running unit. */
export interface Look {
  readonly service: Service;
  readonly data: Data;
  readonly named: Named;
  /** The program's directory, and its owner. */
  readonly directory: string;
  readonly owner: { readonly uid: number; readonly gid: number };
  /** A target that exists has its own source, so the unit needs no repository then. */
  readonly facts: Answer<Facts>;
}

/** An adoption that was rehearsed and has not begun. */
export interface Prepared {
  readonly adoption: Adoption;
  readonly rehearsal: AdoptionRehearsal;
  readonly notes: readonly string[];
}

/** Does everything that is slow or may be refused while the unit still serves: secrets, plan, build and rehearsal. */
export async function prepare(context: InstallContext, seen: Look, target: string): Promise<Answer<Prepared>> {
  const { client, environment } = context;
  const { service, data, named } = seen;
  const { unit, properties } = service;
  const stored = await storeSecrets(context, seen, target);
  if (!stored.ok) return stored;
  const plan = await client.adopt({ action: 'plan', target });
  if (!plan.ok) return plan;
  const { commit, route, state } = plan.value;
  const listen = addressOf(service, route?.port);
  if (route === null || !listen.ok) {
    const reason = `${unit.name} does not listen on the port of ${target}’s route.`;
    const remedy = `Set route.listen in the binding to the unit’s address, so that clients find the service.`;
    return decline('adopt-unsupported', reason, remedy);
  }

  const stores = matchStores(state?.stores ?? [], data, named);
  if (!stores.ok) return stores;
  const controlGroup = properties['ControlGroup'] ?? '';
  const holders = holdersOf(data.databases, stores.value);
  const unitPids = processesIn(controlGroup);
  const foreignHolder = holders.find(({ pid }) => !unitPids.includes(pid));
  if (foreignHolder !== undefined) return decline('adopt-state-in-use', `${foreignHolder.says}.`);

  const status = await statusOf(context, target);
  const [freeze] = status.ok ? (status.value?.freezes ?? []) : [];
  if (freeze !== undefined) {
    const remedy = `Clear the freeze first: ${freeze.clearedBy}`;
    return decline('adopt-target-busy', `${freeze.by} has frozen ${target}: ${freeze.reason}.`, remedy);
  }

  if (!context.json) environment.err.write(`Building ${target} and rehearsing the move; ${unit.name} keeps serving.\n`);
  const rehearsal = await client.adopt({ action: 'rehearse', target, commit, stores: [...stores.value] });
  if (!rehearsal.ok) return rehearsal;
  const adoption: Adoption = {
    schema: 'idunn.adoption-record/v1',
    id: environment.freshId('adopt').slice(0, 27),
    phase: 'stop',
    unit,
    controlGroup,
    listen: listen.value,
    target,
    commit,
    route: route.name,
    state: state === null ? null : { root: state.root, stateSchema: state.stateSchema },
    stores: stores.value,
    databases: data.databases,
    expectedDowntimeMs: Math.round(rehearsal.value.dataMs + rehearsal.value.ownMs + (rehearsal.value.startMs ?? 0)),
    stamp: null,
    failure: null,
  };

  const notes = [
    ...leftBehind(data, stores.value).map((path) => `${path} lies beside the database, and does not move.`),
    ...(seen.facts.ok && seen.facts.value.commit !== commit ? [`The unit’s work tree is at another commit.`] : []),
    ...(seen.facts.ok ? (seen.facts.value.changed ?? []) : []).map(
      (file) => `The change in ${file} is not committed, so not built.`,
    ),
    ...service.listens.filter(({ port }) => port !== route.port).map(({ port }) => `Port ${port} gets no route.`),
    ...(route.host === listen.value.host
      ? []
      : [`The unit listens on ${listen.value.host}, the route on ${route.host}.`]),
    ...listOf(properties, 'TriggeredBy').map((other) => `${other} will no longer start the unit.`),
  ];
  return answered({ adoption, rehearsal: rehearsal.value, notes });
}

/** Fills each stored secret that the binding names and that has no value from the unit's variable of the same name. */
async function storeSecrets({ client }: InstallContext, { service }: Look, target: string): Promise<Answer<unknown>> {
  const listed = await client.secrets(target);
  if (!listed.ok) return listed;
  const secrets = listed.value.secrets.flatMap(({ name, source, version }) => {
    const value = source === 'stored' && version === null ? (service.environment.get(name)?.value ?? '') : '';
    return value === '' ? [] : [{ name, value: Buffer.from(value).toString('base64') }];
  });
  return secrets.length === 0 ? listed : client.setSecrets(target, { secrets, reason: `from ${service.unit.name}` });
}
