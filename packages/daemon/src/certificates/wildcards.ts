import { type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { SetWildcardRequest } from '@idunn/client';
import { createLegoDriver, isWildcardName, type LegoDriver } from '@idunn/drivers';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { DaemonContext } from '../context.ts';
import { ensureAuthority } from '../domains/authority.ts';
import { domainOf } from '../domains/name.ts';
import type { Hosts } from '../machines/hosts.ts';
import { PROVIDER_SETTINGS, whyNotForLego } from './dns-providers.ts';
import { CertificateKeeper, type KeeperDeps, type KeptName } from './renewer.ts';

type DnsLogin = Pick<SetWildcardRequest, 'provider' | 'credentials'>;

/**
 * The wildcard certificates, which the daemon orders on its own machine. Each is set up by one secret of the fleet,
 * which has the wildcard's name and holds the provider with its credentials.
 */
export class Wildcards {
  readonly #context: DaemonContext;
  readonly #hosts: Hosts;
  readonly #lego: LegoDriver;
  /** A keeper of their own, because an order by DNS may take many minutes and must not delay the others. */
  readonly #keeper: CertificateKeeper;
  readonly #changed: () => void;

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
        order: async ({ authority, name }) => {
          const login = await this.#loginOf(name);
          if (!login.ok) throw new Error(login.refusal.reason);
          const settings = PROVIDER_SETTINGS.get(login.value.provider) ?? {};
          const { lego = [] } = context.fleet.last.fleet;
          return this.#lego.order({ ...login.value, authority, name, settings, lego });
        },
        close: () => this.#lego.close(),
      },
      authority: () => context.fleet.last.fleet.acme ?? null,
      routeOf: async () => {
        const names = await this.#names();
        return names.length === 0 ? null : { names, tls: { certificates: [], acme: true }, redirect: null };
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
    const bytes = Buffer.from(JSON.stringify(login));
    const saved = await this.#context.secrets.set(WHOLE_FLEET, [{ name, bytes }], by);
    if (!saved.ok) return saved;
    // An order that is under way has the old credentials.
    if (saved.value[0]?.change === 'changed') await this.#lego.cancel(name);
    this.follow();
    return ok(name);
  }

  /** The covered names keep their copies, and order certificates of their own when those are due. */
  async remove(name: string, by: Requester): Promise<Outcome<'removed'>> {
    if (!(await this.#names()).includes(name)) {
      const remedy = 'Run idunn certificate list.';
      return refused(refusal('certificate-unknown', `There is no wildcard certificate ${name}.`, { remedy }));
    }
    const removed = await this.#context.secrets.remove(WHOLE_FLEET, name, by);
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

  async #names(): Promise<string[]> {
    return (await this.#context.secrets.list(WHOLE_FLEET)).map(({ name }) => name).filter(isWildcardName);
  }

  async #loginOf(name: string): Promise<Outcome<DnsLogin>> {
    const secret = await this.#context.secrets.read(WHOLE_FLEET, name);
    return secret.ok ? ok(JSON.parse(secret.value.toString()) as DnsLogin) : secret;
  }
}
