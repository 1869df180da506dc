import { majorOfServer, otherMajor, parseServer, type Refusal, SERVERS } from '@idunn/kernel';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { PinnedTool, Plan } from '../model/plan.ts';
import type { HostFacts } from '../plan/host-facts.ts';
import { READY_SLOT } from './source.ts';

/** Checks that a server can run on this machine, and that each secret which names a server has found it. */
export function checkServerUse({ binding, document }: BindingDocument, { uid }: HostFacts): readonly ConfigFault[] {
  const faults = Object.entries(binding.secret).flatMap(([name, { server, within }]) => {
    const needs = `a database server on this machine, with a [[credential]] for "${binding.target}"`;
    const message = `secret.${name}.server: ${server} must be ${needs}`;
    return server && !within ? faultAt(document, ['secret', name, 'server'], 'not-admitted', message) : [];
  });

  const { kind } = parseServer(binding.source.server) ?? {};
  if (kind === undefined || SERVERS[kind].store === null || uid !== 0 || binding.workload.user) return faults;
  const message = `${SERVERS[kind].title} never runs as root: name a user in [workload]`;
  return [...faults, faultAt(document, ['source', 'server'], 'missing-field', message)];
}

/**
 * Adapts a plan for a server. Its probe asks whether it accepts clients. It gets no rehearsal, because a copy of its
 * live files would be inconsistent.
 */
export function asServerPlan(plan: Plan, { source }: Binding): Plan {
  if (source.server === undefined || plan.health.kind !== 'attended') return plan;
  const probe = { kind: 'command', argv: [{ slot: READY_SLOT }] } as const;
  const { kind, version } = parseServer(source.server) ?? {};

  // Mark Redis's append-only log as essential, or from version 7 on the log's manifest. Redis would silently start
  // empty without that file, whereas an app notices a lost database.
  const appendLog = Number.parseInt(version ?? '', 10) < 7 ? 'appendonly.aof' : 'appendonlydir/appendonly.aof.manifest';
  const needsAppendLog = kind !== undefined && SERVERS[kind].store === null;
  const state = plan.state && { ...plan.state, ...(needsAppendLog && { essential: `server/data/${appendLog}` }) };
  return { ...plan, state, rehearsal: null, health: { ...plan.health, probe } };
}

/** Refuses another major version while the old one still serves. The start script would refuse it after the stop. */
export function whyOtherMajor(
  { source, state, target, part_of: app = 'APP' }: Binding,
  last: Partial<Pick<Plan, 'tools'>> & { readonly state?: { readonly root: string } | null },
  [next]: readonly PinnedTool[],
): Refusal | null {
  const { kind } = parseServer(source.server) ?? {};
  const served = last.state?.root === state?.root ? last.tools?.[0] : undefined;
  if (kind === undefined || served === undefined || next === undefined) return null;
  const [old, wanted] = [majorOfServer(kind, served.version), majorOfServer(kind, next.version)];
  return old === wanted ? null : otherMajor({ app, target, kind, old, wanted });
}
