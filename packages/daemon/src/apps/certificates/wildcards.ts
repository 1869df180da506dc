import { isDeepStrictEqual } from 'node:util';
import { type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { SetWildcardRequest } from '@idunn/client';
import type { AcmeAuthority } from '@idunn/config';
import { createLegoDriver, isWildcardName, type LegoDriver } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused, Turns } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { IDUNN } from '../../data/backups/manager.ts';
import type { Hosts } from '../../hosts/machines/hosts.ts';
import { ensureAuthority } from '../domains/authority.ts';
import { domainOf } from '../domains/name.ts';
import { PROVIDER_SETTINGS, whyNotForLego } from './dns-providers.ts';
import { CertificateKeeper, type KeeperDeps, type KeptName } from './renewer.ts';

type DnsLogin = Pick<SetWildcardRequest, 'provider' | 'credentials'>;
/** A stored DNS login. New credentials wait in `untried`, and replace the old ones once an order with them succeeds. */
type StoredLogin = DnsLogin & { readonly untried?: DnsLogin };

/**
 * The wildcard certificates, which the daemon orders on its own machine. Each is set up by one secret of the fleet,
 * which has the wildcard's name and holds the provider with its credentials.
 */
export class Wildcards {
  readonly #context: DaemonContext;
  readonly #hosts: Hosts;
  readonly #lego: LegoDriver;
  /** Wildcards have their own keeper, because an order by DNS may take many minutes and must not delay other orders. */
  readonly #keeper: CertificateKeeper;
  readonly #changed: () => void;
  readonly #turns = new Turns();

  constructor(context: DaemonContext, hosts: Hosts, events: Required<Pick<KeeperDeps, 'report' | 'orderEnded'>>) {
    const { clock, timers } = context.machine;
    this.#context = context;
    this.#hosts = hosts;
    this.#changed = events.orderEnded;
    this.#lego = createLegoDriver(context.directories.state, clock, timers);
    this.#keeper = new CertificateKeeper({
      ...events,
      acme: {
        read: (name) => hosts.local.certificates.read(name),
        noteFailure: (name, failure) => hosts.local.certificates.noteFailure(name, failure),
        order: ({ authority, name }) => this.#order(authority, name),
        close: () => this.#lego.close(),
      },
      authority: () => context.fleet.last.fleet.acme ?? null,
      websitesOf: async () => {
        const names = await this.#names();
        return names.length === 0 ? [] : [{ names, tls: { certificates: [], acme: true }, redirect: null }];
      },
      reload: async () => (await hosts.local.certificates.reload()).ok,
      whereIs: () => '',
      clock,
      timers,
      log: (text) => context.log.info({ part: 'certificates' }, text),
    });
  }

  /** Reads again which wildcards there are. */
  follow(): void {
    this.#keeper.follow([WHOLE_FLEET], false);
  }

  async look(renew?: string): Promise<readonly KeptName[]> {
    return (await this.#keeper.look(renew)).map((kept) => ({ ...kept, targets: [] }));
  }

  /** Returns `null` if the secret cannot be read. The next order then says why. */
  async providerOf(name: string): Promise<string | null> {
    const login = await this.#loginOf(name);
    return login.ok ? login.value.provider : null;
  }

  /** Saves a wildcard or its new credentials, and returns its name. */
  async set({ name: typed, agreeToTerms, ...login }: SetWildcardRequest, by: Requester): Promise<Outcome<string>> {
    const domain = domainOf(typed.trim().replace(/^\*\./, ''));
    if (!domain.ok) return domain;
    const why = whyNotForLego(login.provider, login.credentials);
    if (why !== null) return refused(why);
    const authority = await ensureAuthority(this.#context.fleet, agreeToTerms === true);
    if (!authority.ok) return authority;
    const name = `*.${domain.value}`;
    const saved = await this.#turns.take(name, async () => {
      const [before, { certificate }] = [await this.#loginOf(name), await this.#hosts.local.certificates.read(name)];
      if (!before.ok || certificate === null) return this.#save(name, login, by);
      const { untried: _untried, ...working } = before.value;
      return this.#save(name, isDeepStrictEqual(working, login) ? working : { ...working, untried: login }, by);
    });
    if (!saved.ok) return saved;
    // Cancel any running order, because it still uses the old credentials.
    if (saved.value[0]?.change === 'changed') await this.#lego.cancel(name);
    this.follow();
    return ok(name);
  }

  /**
   * Removes a wildcard. The covered names keep their copies, and order certificates of their own when those are due.
   */
  async remove(name: string, by: Requester): Promise<Outcome<'removed'>> {
    if (!(await this.#names()).includes(name)) {
      const remedy = 'Run idunn certificate list.';
      return refused(refusal('certificate-unknown', `There is no wildcard certificate ${name}.`, { remedy }));
    }
    const removed = await this.#turns.take(name, () => this.#context.secrets.remove(WHOLE_FLEET, name, by));
    if (!removed.ok) return removed;
    this.follow();
    await this.#lego.cancel(name);
    await this.#lego.forget(name);
    await this.#hosts.local.certificates.remove(name);
    await this.#hosts.local.certificates.reload();
    this.#changed();
    return ok('removed');
  }

  /** Stores the wildcard's certificate as that of `name` on a machine. An older agent cannot take it. */
  async copy(wildcard: string, name: string, machine: string): Promise<boolean> {
    const { machines, authority } = this.#context;
    const recipient = machines.entry(machine)?.publicKey ?? authority.record.publicKey;
    const box = await this.#hosts.local.certificates.send?.(wildcard, recipient);
    return box ? (await this.#hosts.on(machine).certificates?.receive?.(name, box)) === true : false;
  }

  stop(): Promise<void> {
    return this.#keeper.stop();
  }

  async #order(authority: AcmeAuthority, name: string): Promise<Awaited<ReturnType<LegoDriver['order']>>> {
    const stored = await this.#loginOf(name);
    if (!stored.ok) throw new Error(stored.refusal.reason);
    const { untried, ...working } = stored.value;
    const login = untried ?? working;
    // The authority remembers an account's proof for weeks, and lego would then not use the credentials at all.
    if (untried !== undefined) await this.#lego.forget(name);
    const settings = PROVIDER_SETTINGS.get(login.provider) ?? {};
    const { lego = [] } = this.#context.fleet.last.fleet;
    const result = await this.#lego.order({ ...login, authority, name, settings, lego });
    if (untried === undefined || result.kind === 'cancelled') return result;
    await this.#turns.take(name, async () => {
      // Somebody may have changed or removed the wildcard during the order.
      if (!isDeepStrictEqual(await this.#loginOf(name), stored)) return;
      const saved = await this.#save(name, result.kind === 'issued' ? untried : working, IDUNN);
      if (!saved.ok) throw new Error(saved.refusal.reason);
    });
    if (result.kind !== 'fault') return result;
    return { ...result, reason: `${result.reason} Idunn has discarded the new credentials, and keeps the old ones.` };
  }

  #save(name: string, login: StoredLogin, by: Requester): ReturnType<DaemonContext['secrets']['set']> {
    return this.#context.secrets.set(WHOLE_FLEET, [{ name, bytes: Buffer.from(JSON.stringify(login)) }], by);
  }

  async #names(): Promise<string[]> {
    return (await this.#context.secrets.list(WHOLE_FLEET)).map(({ name }) => name).filter(isWildcardName);
  }

  async #loginOf(name: string): Promise<Outcome<StoredLogin>> {
    const secret = await this.#context.secrets.read(WHOLE_FLEET, name);
    return secret.ok ? ok(JSON.parse(secret.value.toString()) as StoredLogin) : secret;
  }
}
