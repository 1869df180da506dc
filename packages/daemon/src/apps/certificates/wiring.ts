// Connects the ordering and renewal of certificates to the engine's events, the API and `doctor`.

import { join } from 'node:path';
import { askedEntry, type EngineApi, type EngineEvent, isFurther, type Requester, WHOLE_FLEET } from '@idunn/authority';
import type { CertificateAnswer, CertificateList, DoctorCheck, SetWildcardRequest, WildcardList } from '@idunn/client';
import { refusedFaults } from '@idunn/config';
import { isWildcardName, type OrderFailure } from '@idunn/drivers';
import { catalogue, type Outcome, ok, refusal, refused, StoreFault } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import type { Drivers } from '../../core/drivers.ts';
import { listRecords } from '../../core/records.ts';
import { DNS_PROVIDERS } from './dns-providers.ts';
import { incidentText, type KeptName } from './renewer.ts';
import { certificateKeepers } from './renewers.ts';
import { originOf } from './schedule.ts';

export interface CertificateParts {
  list(target: string | undefined): Promise<CertificateList>;
  /** Orders a new certificate for the name. Resolves once the order has begun. */
  renew(name: string, by: Requester): Promise<Outcome<CertificateAnswer>>;
  listWildcards(): Promise<WildcardList>;
  /** Saves the DNS credentials, and tests them by ordering the certificate. Resolves once the order has begun. */
  setWildcard(request: SetWildcardRequest, by: Requester): Promise<Outcome<CertificateAnswer>>;
  removeWildcard(name: string, by: Requester): Promise<Outcome<WildcardList>>;
}

export interface CertificateService extends CertificateParts {
  start(): Promise<void>;
  /** Reads a route again. `isAsked` skips the back-off of a failing name. */
  follow(target: string, isAsked: boolean): void;
  hear(event: EngineEvent): void;
  /** The certificate checks of `doctor`. The list is empty if the fleet asks for no certificate. */
  doctor(): Promise<readonly DoctorCheck[]>;
  stop(): Promise<void>;
}

export function wireCertificates(context: DaemonContext, { hosts }: Drivers, engine: EngineApi): CertificateService {
  const { fleet, machine, store } = context;
  const keeper = certificateKeepers(context, hosts, engine);

  async function renew(name: string, by: Requester): Promise<Outcome<CertificateAnswer>> {
    // Reload, or the order would go to the CA that fleet.toml named before.
    const faults = (await fleet.read()).faults.filter(({ file }) => file === join(fleet.directory, 'fleet.toml'));
    if (faults.length > 0) return refusedFaults(faults);

    const states = await keeper.look(name);
    const state = states.find((entry) => entry.name === name);
    if (state === undefined && isWildcardName(name)) {
      const remedy = `Name your DNS provider, as in: idunn certificate renew '${name}' --dns cloudflare`;
      return refused(refusal('certificate-unknown', `There is no wildcard certificate ${name} yet.`, { remedy }));
    }
    if (state === undefined) {
      const knownNames =
        states.length === 0 ? 'none does' : `those that do: ${states.map((entry) => entry.name).join(', ')}`;
      return refused(refusal('certificate-unknown', `No running service asks for ${name} by ACME; ${knownNames}.`));
    }
    if (state.wildcard !== undefined) return renew(state.wildcard, by);

    const historyEntry = { kind: 'certificate.asked', atMs: machine.clock.wallMs(), body: { name } };
    const subjects = isWildcardName(name) ? [WHOLE_FLEET] : state.targets;
    const history = subjects.map((subject) => askedEntry(by, { ...historyEntry, subject }));
    const { kind } = await store.commit({ mutations: [], history });
    if (kind !== 'committed') throw new StoreFault('store-write-failed', `${historyEntry.kind}: ${kind}`);

    if (state.isOrdering) return ok(describeCertificate(state));
    const reason = `No order is placed before ${isoOf(state.atMs)}. ${state.failure?.reason}`;
    return refused(refusal(state.failure?.code ?? 'certificate-rate-limited', reason));
  }

  async function listWildcards(): Promise<WildcardList> {
    const states = await keeper.look();
    const wildcards = states
      .filter(({ name }) => isWildcardName(name))
      .map(async (state) => ({
        certificate: describeCertificate(state),
        provider: await keeper.wildcards.providerOf(state.name),
        covers: states.filter(({ wildcard }) => wildcard === state.name).map(({ name }) => name),
      }));
    return {
      schema: 'idunn.wildcards/v1',
      wildcards: await Promise.all(wildcards),
      providers: DNS_PROVIDERS,
      hasAuthority: fleet.last.fleet.acme !== undefined,
    };
  }

  return {
    async start() {
      keeper.wildcards.follow();
      // A fleet without ACME does not pay for reading every plan.
      const stored = await hosts.local.certificates.names().catch(() => null);
      if (fleet.last.fleet.acme === undefined && stored?.length === 0) return;
      const targets = (await listRecords(store, 'target', null))
        .map(({ target }) => target)
        .filter((target) => !isFurther(target));
      keeper.follow(targets, false);
    },
    follow: (target, isAsked) => keeper.follow([target], isAsked),
    hear(event) {
      // Drop the target before its certificates are deleted, which would otherwise trigger new orders.
      if (event.event === 'phase' && event.phase === 'removing') keeper.follow([event.target], false);
      if (event.event === 'outcome') keeper.follow([event.target], ['admitted', 'unchanged'].includes(event.outcome));
    },
    async list(target) {
      const states = (await keeper.look()).filter(({ targets }) => target === undefined || targets.includes(target));
      const directory = fleet.last.fleet.acme?.directory ?? null;
      return { schema: 'idunn.certificates/v1', directory, certificates: states.map(describeCertificate) };
    },
    renew,
    listWildcards,
    async setWildcard(request, by) {
      const saved = await keeper.wildcards.set(request, by);
      return saved.ok ? renew(saved.value, by) : saved;
    },
    async removeWildcard(name, by) {
      const removed = await keeper.wildcards.remove(name, by);
      return removed.ok ? ok(await listWildcards()) : removed;
    },
    doctor: async () => (await keeper.look()).filter(({ wildcard }) => wildcard === undefined).map(toDoctorCheck),
    stop: () => keeper.stop(),
  };
}

const isoOf = (atMs: number): string => new Date(atMs).toISOString();

const WILDCARD_REMEDIES: Partial<Record<OrderFailure['code'], string>> = {
  'certificate-refused':
    'Check that this provider hosts the domain, and that the credentials may edit its records. Idunn tries again.',
  'certificate-authority-unreachable':
    'Check that the server can reach what is named above. Idunn tries again by itself.',
};

const remedyOf = ({ name, wildcard = name }: KeptName, { code }: OrderFailure): string =>
  (isWildcardName(wildcard) ? WILDCARD_REMEDIES[code] : undefined) ?? catalogue[code].remedy;

function describeCertificate(state: KeptName): CertificateAnswer {
  const { name, targets, certificate, failure, isValid, isOrdering, atMs, wildcard } = state;
  return {
    schema: 'idunn.certificate/v1',
    name,
    targets: [...targets],
    ...(wildcard !== undefined && { wildcard }),
    valid: isValid,
    ordering: isOrdering,
    nextOrderAt: isOrdering ? null : isoOf(atMs),
    issued:
      certificate === null
        ? null
        : {
            file: certificate.file,
            serial: certificate.serial,
            expiresAt: isoOf(certificate.expiresAtMs),
            directory: originOf(certificate)?.directory ?? null,
            challenge: certificate.origin?.challenge ?? null,
          },
    failures: failure?.count ?? 0,
    failure: failure === null ? null : { code: failure.code, reason: failure.reason, remedy: remedyOf(state, failure) },
  };
}

function toDoctorCheck(state: KeptName): DoctorCheck {
  const { name, certificate, failure } = state;
  const check = 'certificate';
  if (failure !== null) {
    const verdict = state.isIncident ? 'bad' : 'note';
    return { check, verdict, detail: incidentText(state), remedy: remedyOf(state, failure) };
  }
  if (certificate === null || state.isOrdering) {
    return { check, verdict: 'note', detail: `${name} is being ordered`, remedy: null };
  }
  const detail = `${name} until ${isoOf(certificate.expiresAtMs)}; it is renewed at ${isoOf(state.atMs)}`;
  return { check, verdict: 'good', detail, remedy: null };
}
