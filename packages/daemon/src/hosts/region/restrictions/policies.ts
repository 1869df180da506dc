import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type BindingDocument, parseBinding, parsePolicy, type TrustPolicy } from '@idunn/config';
import { absent, type Digest, type Evidence, pause, type Refusal, refusal, seen, unknown } from '@idunn/kernel';
import type { Claim, OwnEntry, RestrictionState, RestrictionsRead, SharedRestrictions } from '@idunn/region';
import { readPolicy } from '@idunn/release';
import { keptManifest } from '@idunn/replication/packages';
import type { DaemonContext } from '../../../core/context.ts';
import { fileEntry } from './file-entry.ts';

/** A changed file is read again after this time, because a half-written policy can be valid and trust nobody. */
const SETTLE_MS = 1_000;

/** The policy files that the region's services name. */
export class SharedPolicies {
  readonly #context: DaemonContext;
  readonly #self: string;
  readonly #deployed = new Map<string, { readonly release: Digest; readonly bound: BindingDocument }>();
  readonly #texts = new Map<string, string>();

  constructor(context: DaemonContext, self: string) {
    this.#context = context;
    this.#self = self;
  }

  async entries(claims: readonly Claim[], shared: SharedRestrictions): Promise<readonly OwnEntry[]> {
    const bindingsByPolicy = new Map<string, BindingDocument>();
    for (const claim of claims) {
      for (const bound of [this.#bindingOf(claim.service), await this.#deployedBinding(claim)]) {
        if (bound?.binding.policy === undefined) continue;
        // Only a service's home may share a policy for the first time, because another member's file may be outdated.
        if (restrictionName(bound) in shared || claim.home?.member === this.#self)
          bindingsByPolicy.set(restrictionName(bound), bound);
      }
    }
    return Promise.all(
      [...bindingsByPolicy].map(([name, bound]) =>
        fileEntry(name, this.#fileOf(bound), () => this.#settled(bound, shared)),
      ),
    );
  }

  whyNotDeploy(service: string, { shared, behind }: RestrictionsRead): Refusal | null {
    const bound = this.#bindingOf(service);
    if (bound?.binding.policy === undefined || trustIn(shared[restrictionName(bound)]) === undefined) return null;
    return behind.get(restrictionName(bound)) ?? null;
  }

  /** Only `lapsed = "stop"` can forbid a build that runs already, so no other known policy delays a take (I9). */
  async whyNotTake(claim: Claim, { shared, behind }: RestrictionsRead): Promise<Refusal | null> {
    const bound = await this.#deployedBinding(claim);
    if (bound?.binding.policy === undefined) return null;
    const [name, { policy }] = [restrictionName(bound), bound.binding];
    const lacks = (what: string): Refusal =>
      refusal(
        'restrictions-unshared',
        `${claim.service} runs under the policy ${policy}, but ${this.#self} lacks ${what}.`,
      );
    if (!(name in shared))
      return (await this.#read(bound)).kind === 'seen' ? null : lacks(`a valid ${this.#fileOf(bound)}`);
    const trust = trustIn(shared[name]);
    if (trust?.lapsed !== 'stop') return null;
    if (this.#bindingOf(claim.service)?.binding.policy !== policy) return lacks('a valid binding that names it');
    if (trust.trusted_root !== undefined && !existsSync(trust.trusted_root)) return lacks(trust.trusted_root);
    return behind.get(name) ?? null;
  }

  #bindingOf(service: string): BindingDocument | undefined {
    return this.#context.fleet.last.fleet.bindings.get(service);
  }

  async #deployedBinding({ service, release }: Claim): Promise<BindingDocument | undefined> {
    if (this.#deployed.get(service)?.release !== release) {
      const manifest = await keptManifest(this.#context.directories.state, service, release).catch(() => null);
      const bound = manifest && parseBinding(manifest.binding, `${service}.toml`);
      if (!bound?.ok) return this.#bindingOf(service);
      this.#deployed.set(service, { release, bound: bound.value });
    }
    return this.#deployed.get(service)?.bound;
  }

  #fileOf({ binding }: BindingDocument): string {
    return join(this.#context.fleet.directory, 'policies', `${binding.policy}.toml`);
  }

  async #read(bound: BindingDocument): Promise<Evidence<RestrictionState>> {
    if (!existsSync(this.#fileOf(bound))) return absent;
    const read = await readPolicy(this.#context.fleet.directory, bound);
    if (!read.ok) return unknown(read.refusal.reason);
    return read.value === null ? absent : seen({ text: read.value.document.text, strictness: null });
  }

  async #settled(bound: BindingDocument, shared: SharedRestrictions): Promise<Evidence<RestrictionState>> {
    const [name, first] = [restrictionName(bound), await this.#read(bound)];
    if (first.kind !== 'seen') return first;
    const { text } = first.value;
    if (text !== shared[name]?.text && text !== this.#texts.get(name)) {
      await pause(this.#context.machine.timers, SETTLE_MS);
      const second = await this.#read(bound);
      if (second.kind !== 'seen' || second.value.text !== text) return unknown('it is being written.');
    }
    this.#texts.set(name, text);
    return first;
  }
}

const restrictionName = ({ binding }: BindingDocument): string => `policy/${binding.policy}`;

/** Reads a policy's trust rules. One that only a newer Idunn can parse may forbid anything, so assume `stop` (I10). */
function trustIn(policy: RestrictionState | undefined): TrustPolicy | undefined {
  if (policy === undefined) return undefined;
  const parsed = parsePolicy(policy.text, 'shared.toml');
  return parsed.ok ? parsed.value.policy.trust : { lapsed: 'stop' };
}
