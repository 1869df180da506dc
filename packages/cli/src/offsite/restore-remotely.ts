// The laptop's part of `idunn offsite restore`. The backups go from the bucket to the server, and never pass here.
import { type Answer, answered, createClient, declined } from '@idunn/client';
import { within } from '@idunn/kernel';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { askAndGrant } from '../machines/ask-owner.ts';
import { hostOf, type SshHost } from '../remote/host.ts';
import { rememberedServer } from '../remote/remembered.ts';
import { runOnServer, runThrough } from '../remote/run-on-server.ts';
import { SshTunnel } from '../remote/tunnel.ts';
import { printLines } from '../render/print.ts';
import { destinationAt, installOnServer } from '../server/further.ts';
import { pointCloneAt } from '../server/remember.ts';
import type { OffsiteRestoreOptions, RestoreAccess } from './restore-input.ts';

const STATUS_TIMEOUT_MS = 8_000;

/** Installs Idunn on a server that lacks it, restores there, and points the service's clone at that server. */
export async function restoreOnServer(
  environment: Environment,
  host: SshHost,
  access: RestoreAccess,
  { service, yes, json, fleet }: OffsiteRestoreOptions,
): Promise<Answer<number>> {
  const refusal = service === undefined ? null : await refuseIfOldDaemonAnswers(environment, host, service);
  if (refusal !== null) return refusal;

  // Skip the installation if a fleet is named: that server has Idunn already, and the fleet may need no root.
  const installed =
    fleet === undefined
      ? await installOnServer(environment, host, { daemon: false, yes, json })
      : answered({ destination: destinationAt(environment, host) });
  if (!installed.ok) return installed;
  const destination = { ...installed.value.destination, fleet: fleet ?? null };
  const code = await runOnServer(
    environment,
    { ...destination, mayLackFleet: true },
    { secrets: JSON.stringify(access) },
  );
  if (!code.ok || code.value !== EXIT.done) return code;

  printLines(environment.err, [await pointCloneAt(environment, destination, service === undefined ? [] : [service])]);
  return code;
}

/** Refuses if the repository's server answers and has the service, because the service would then be in two fleets. */
async function refuseIfOldDaemonAnswers(
  environment: Environment,
  to: SshHost,
  service: string,
): Promise<Answer<never> | null> {
  const remembered = await rememberedServer(environment.directory);
  const host = hostOf(remembered?.host ?? '');
  if (remembered === null || host === null || (host.name === to.name && host.port === to.port)) return null;
  printLines(environment.err, [`Checking whether ${host.name} still answers…`]);
  const server = new SshTunnel(environment, { ...destinationAt(environment, host), fleet: remembered.fleet });
  const status = await within(environment, STATUS_TIMEOUT_MS, createClient(server).status(service)).finally(() =>
    server.close(),
  );

  const app =
    status !== 'late' && status.ok ? status.value.targets.find(({ target }) => target === service) : undefined;
  if (app === undefined || app.away !== undefined || (app.machine ?? app.admitted) === null) return null;
  const addAdvice = `Run idunn machine add ${to.url} unless it is a machine of the fleet`;
  return app.machine === undefined
    ? declined(
        'machine-attached',
        `${host.name} answers and has ${service}`,
        `${addAdvice}, then idunn move ${service} MACHINE. Or switch ${host.name} off.`,
      )
    : declined(
        'machine-attached',
        `the daemon of ${service} answers on ${host.name}`,
        `${addAdvice}, then use --on MACHINE.`,
      );
}

/** Restores within the fleet that the laptop reaches. Only the laptop has ssh to an agent, so it grants the powers. */
export async function restoreThrough(
  environment: Environment,
  server: SshTunnel,
  access: RestoreAccess,
  options: OffsiteRestoreOptions,
): Promise<Answer<number>> {
  const opened = await server.locate();
  if (!opened.ok) {
    const remedy = `${opened.refusal.remedy} If that server is the lost one, name a new one with --on USER@SERVER.`;
    return { ok: false, refusal: { ...opened.refusal, remedy } };
  }
  return runThrough(environment, server, {
    secrets: JSON.stringify(access),
    grant: (machine) => askAndGrant(environment, machine, options),
  });
}
