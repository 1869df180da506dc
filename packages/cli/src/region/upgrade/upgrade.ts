import { type Answer, answered, OBSERVER, type RegionAnswer, type RegionUpgrade, type Upgrade } from '@idunn/client';
import { decline } from '@idunn/install/system';
import { nameOf, packageAt } from '@idunn/install/upgrade';
import { pause } from '@idunn/kernel';
import { type Context, openContext, refuse } from '../../context.ts';
import type { Environment } from '../../edge/environment.ts';
import { EXIT, exitOfRefusal } from '../../exit.ts';
import { printable, printJson, printLines } from '../../render/print.ts';
import { renderChanges } from '../../upgrade/render.ts';
import { type MemberOptions, reasonIn } from '../members.ts';
import { differentVersions, upgradeOrder, whyNotBack } from './judge.ts';
import { prepareOn, type ReachedMember, upgradeOn } from './member.ts';
import { type MemberWays, reachMember } from './reach.ts';

export interface RegionUpgradeOptions extends MemberOptions, MemberWays {
  readonly check?: boolean;
  readonly keepFloor?: boolean;
}

/** How long one step waits for a move, for another upgrade, or for a member to come back. */
const WAIT_LIMIT_MS = 300_000;
const POLL_MS = 1_000;
/** Each retry is a login, and a firewall may block a client that connects more often. */
const RETRY_MS = 7_000;
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['move-open', 'upgrade-running']);

/** `idunn region upgrade [PACKAGE]`. It stores no progress: a second run asks the members what is left to do. */
export async function regionUpgrade(
  environment: Environment,
  spec: string | undefined,
  options: RegionUpgradeOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const { client, json } = opened.value;
  const view = await client.region();
  if (!view.ok) return refuse(environment, json, view.refusal);
  using connections = new DisposableStack();
  const upgrader = new RegionUpgrader(opened.value, view.value, spec, options);
  const ended = await upgrader.toTheEnd(connections);

  const answer: RegionUpgrade = {
    schema: 'idunn.region-upgrade/v1',
    region: view.value.name,
    members: view.value.machines.map(({ name }) => ({ name, upgrade: upgrader.upgrades.get(name) ?? null })),
    floor: upgrader.floor,
    refusal: ended.ok ? null : ended.refusal,
  };
  if (json) printJson(environment, answer);
  else if (!ended.ok) refuse(environment, false, ended.refusal);

  if (ended.ok) return EXIT.done;
  const outcomes = [...upgrader.upgrades.values()].map(({ outcome }) => outcome);
  if (outcomes.includes('rolled-back')) return EXIT.rolledBack;
  return outcomes.includes('done') || outcomes.includes('failed') ? EXIT.failed : exitOfRefusal(ended.refusal);
}

/** Names the member in a refusal. */
const withMemberName = <T>(name: string, answer: Answer<T>): Answer<T> =>
  answer.ok ? answer : { ok: false, refusal: { ...answer.refusal, reason: `${name}: ${answer.refusal.reason}` } };

class RegionUpgrader {
  /** The last answer of `idunn upgrade` on each member. */
  readonly upgrades = new Map<string, Upgrade>();
  floor: number;
  readonly #context: Context;
  readonly #view: RegionAnswer;
  readonly #spec: string | undefined;
  readonly #options: RegionUpgradeOptions;

  constructor(context: Context, view: RegionAnswer, spec: string | undefined, options: RegionUpgradeOptions) {
    this.#context = context;
    this.#view = view;
    this.#spec = spec;
    this.#options = options;
    this.floor = view.floor ?? 1;
  }

  async toTheEnd(connections: DisposableStack): Promise<Answer<unknown>> {
    const members = await this.#reachAll(connections);
    if (!members.ok) return members;
    const checked = await this.#checkAll(members.value);
    if (!checked.ok) return checked;
    if (this.#options.check === true) return answered(this.#say('Every member passed. Nothing has changed.'));

    for (const member of members.value) {
      const upgraded = withMemberName(member.name, await this.#upgrade(member));
      if (!upgraded.ok) return upgraded;
    }
    const different = differentVersions(this.upgrades);
    this.#say(different === null ? 'These members run the same version.' : `The versions differ: ${different}.`);
    return this.#raiseFloor();
  }

  #say(line: string): void {
    const { json, environment } = this.#context;
    printLines(json ? environment.err : environment.out, [printable(line)]);
  }

  async #reachAll(connections: DisposableStack): Promise<Answer<ReachedMember[]>> {
    const view = this.#view;
    if (view.bucket.problem !== null || view.machines.length === 0) {
      return decline('bucket-unreachable', `The members cannot be listed: ${view.bucket.problem ?? 'no answer yet'}.`);
    }
    const unknownMember = [...(this.#options.ssh?.keys() ?? [])].find(
      (name) => !view.machines.some((listed) => listed.name === name),
    );
    if (unknownMember !== undefined) return decline('member-unknown', `The region has no member ${unknownMember}.`);
    for (const { name } of view.machines.filter(({ state }) => state === 'ended')) {
      this.#say(`${name}  is off, and left out. When it is back, install the version there and run idunn upgrade.`);
    }

    const members: ReachedMember[] = [];
    for (const machine of upgradeOrder(view)) {
      const member = withMemberName(
        machine.name,
        await reachMember(this.#context, { view, machine }, this.#options, connections),
      );
      if (!member.ok) return member;
      members.push(member.value);
    }
    return answered(members);
  }

  /** No daemon stops until the new version has read the files and records of every member. */
  async #checkAll(members: readonly ReachedMember[]): Promise<Answer<unknown>> {
    const from = this.#spec === undefined ? null : await packageAt(this.#spec, this.#context.environment.directory);
    if (from?.ok === false) return from;
    const action = this.#options.check === true ? 'check' : 'install';
    for (const member of members) {
      this.#say(`${member.name}  ${from === null ? 'checking its installed command' : `${action}ing ${this.#spec}`}`);
      const checked = await this.#step(member, () =>
        from === null ? upgradeOn(member, ['--check']) : prepareOn(member, from.value, action),
      );
      if (!checked.ok) return withMemberName(member.name, checked);
      for (const line of renderChanges(checked.value.changes ?? [])) this.#say(`${member.name}${line}`);
    }

    // Compare versions only if an upgrade is pending. Members that run from clones never have the same build, and the
    // region's floor must still rise once all of them are upgraded.
    const hasPendingUpgrade = [...this.upgrades.values()].some(({ outcome }) => outcome === 'checked');
    const different = from === null && hasPendingUpgrade ? differentVersions(this.upgrades) : null;
    if (different === null) return answered(null);
    return decline('versions-differ', `The installed commands differ: ${different}.`);
  }

  async #upgrade(member: ReachedMember): Promise<Answer<unknown>> {
    const { name, client } = member;
    const { reason } = this.#options;
    const before = await client.region();
    const words = [...(this.#spec === undefined ? [] : ['--named']), ...(reason ? [`--reason=${reason}`] : [])];
    const checked = this.upgrades.get(name);
    const isUpToDate = checked?.outcome === 'unchanged';
    if (!isUpToDate) this.#say(`${name}  upgrading; its services go on`);
    const upgraded = isUpToDate ? answered(checked) : await this.#step(member, () => upgradeOn(member, words));
    if (!upgraded.ok) return upgraded;

    const { outcome, refusal, outdated, to } = upgraded.value;
    if (refusal !== null) {
      const state = outcome === 'rolled-back' ? 'runs its former version again' : 'has no daemon';
      this.#say(`${name}  ${nameOf(to)} did not come up. ${name} ${state}, and the upgrade stops here.`);
      return { ok: false, refusal };
    }

    // Tolerate an outdated observer: a freeze can block its replacement, and the other members do not depend on it.
    const outdatedHelpers = outdated.filter((helper) => helper !== OBSERVER);
    if (outdatedHelpers.length > 0)
      return decline('member-upgrade-failed', `Not yet replaced: ${outdatedHelpers.join(', ')}.`);

    const recovered = await this.#patiently(name, POLL_MS, null, async () => {
      const now = await client.region();
      const why = now.ok ? whyNotBack(before.ok ? before.value : this.#view, now.value) : now.refusal.reason;
      return why === null ? now : decline('member-upgrade-failed', why);
    });
    if (recovered.ok) this.#say(`${name}  runs ${nameOf(to)}${isUpToDate ? ' already' : ''}`);
    return recovered;
  }

  async #raiseFloor(): Promise<Answer<unknown>> {
    const { client } = this.#context;
    const view = await client.region();
    if (!view.ok) return view;
    const newest = Math.max(...view.value.machines.map(({ format }) => format ?? 1));
    if (newest <= this.floor) return view;
    if (this.#options.keepFloor === true) {
      return answered(this.#say('Each can still return with idunn upgrade --back. To finish: idunn region upgrade'));
    }

    const raised = await client.askRegion({ action: 'raise-floor', ...reasonIn(this.#options) });
    if (!raised.ok) return raised;
    this.floor = Number(raised.value.subject);
    return answered(this.#say(`The former version can no longer take part in the region ${view.value.name}.`));
  }

  async #step({ name }: ReachedMember, run: () => Promise<Answer<Upgrade>>): Promise<Answer<Upgrade>> {
    const answer = await this.#patiently(name, RETRY_MS, TRANSIENT_CODES, run);
    if (answer.ok) this.upgrades.set(name, answer.value);
    return answer;
  }

  /** Repeats `ask` until the time limit, while it is refused with one of `codes`. `null` retries every refusal. */
  async #patiently<T>(
    name: string,
    everyMs: number,
    codes: ReadonlySet<string> | null,
    ask: () => Promise<Answer<T>>,
  ): Promise<Answer<T>> {
    const { environment } = this.#context;
    const untilMs = environment.nowMs() + WAIT_LIMIT_MS;
    for (let lastReason = ''; ; await pause(environment, everyMs)) {
      const answer = await ask();
      if (answer.ok || codes?.has(answer.refusal.code) === false || environment.nowMs() > untilMs) return answer;
      if (answer.refusal.reason !== lastReason) this.#say(`${name}  waiting: ${answer.refusal.reason}`);
      lastReason = answer.refusal.reason;
    }
  }
}
