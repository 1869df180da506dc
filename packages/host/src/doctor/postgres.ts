import type { StateContract } from '@idunn/config';
import { ok, type Refusal } from '@idunn/kernel';
import { findPrograms, inSession, majorOf, orRefusal, type PostgresServers, strandedSlots } from '@idunn/stores';
import type { HostCheck } from './checks.ts';

/** From this version on, CREATEROLE controls only the roles that it has created. */
const CONFINED_VERSION = 16;
const ANSWER_LIMIT_MS = 10_000;
/** Matches the errors of a server that allows no login by password, which is the default on Fedora and RHEL. */
const NO_RULE = /pg_hba\.conf|\b(?:Ident|Peer) authentication failed/;
const ADD_RULE =
  'Let every role log in with a password from this machine. For a local server, put the line ' +
  '"host all all 127.0.0.1/32 scram-sha-256" first in its pg_hba.conf, and run sudo systemctl reload postgresql.';

/** Whether this machine can fence, back up and rehearse a state's database. */
export async function checkPostgres(
  servers: PostgresServers,
  target: string,
  state: StateContract,
): Promise<readonly HostCheck[]> {
  const check = `postgres ${target}`;
  const bad = ({ reason, remedy }: Refusal): HostCheck => ({
    check,
    verdict: 'bad',
    detail: reason,
    remedy: NO_RULE.test(reason) ? ADD_RULE : remedy,
  });
  const fit = await servers.check(state);
  const url = fit.ok ? await servers.adminUrl(state) : fit;
  if (!url.ok) return [bad(url.refusal)];
  const major = await orRefusal(async () =>
    ok(await inSession(url.value, majorOf, { answerLimitMs: ANSWER_LIMIT_MS })),
  );
  if (!major.ok) return [bad(major.refusal)];
  const { host, username } = new URL(url.value);
  const programs = await findPrograms(major.value, 'server', undefined, state);
  const good = (detail: string): HostCheck => ({ check, verdict: 'good', detail, remedy: null });
  const wide: HostCheck = {
    check,
    verdict: 'note',
    detail: `before version ${CONFINED_VERSION}, Idunn’s role can change every role of the server but superusers`,
    remedy: `Use version ${CONFINED_VERSION} or newer if others share this server.`,
  };
  const slots = await inSession(url.value, (session) => strandedSlots(session, state), {
    answerLimitMs: ANSWER_LIMIT_MS,
  }).catch(() => []);
  const stranded = slots.map(
    (slot): HostCheck => ({
      check,
      verdict: 'bad',
      detail: `the replication slot ${slot} is on a database that a restore replaced, and will fill the disk`,
      remedy: `As a superuser, run SELECT pg_drop_replication_slot('${slot}').`,
    }),
  );
  return [
    good(`version ${major.value} at ${host}; ${username} logs in, and may create roles and databases`),
    programs.ok ? good(`backups and rehearsals use ${programs.value.directory}`) : bad(programs.refusal),
    ...stranded,
    ...(major.value < CONFINED_VERSION ? [wide] : []),
  ];
}
