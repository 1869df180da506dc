// Installs Idunn on a server other than the one that the repository remembers.
import { type Answer, answered, declined, type RefusalAnswer } from '@idunn/client';
import { decline } from '@idunn/install/system';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { jsonOf } from '../remote/greeting.ts';
import type { SshHost } from '../remote/host.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import { isConfirmed } from '../setup/setup.ts';
import { withUpload } from './install.ts';
import { isEmpty, planServerSetup } from './plan.ts';
import { planLines, START_DAEMON } from './setup.ts';
import { type SurveyedServer, surveyServer } from './survey.ts';

export interface FurtherServerOptions {
  /** Also creates a fleet there and starts its daemon, as `idunn setup` does. */
  readonly daemon: boolean;
  /** With `daemon`: also installs what Compose projects need. */
  readonly docker?: boolean | undefined;
  readonly yes?: boolean | undefined;
  readonly json?: boolean | undefined;
  readonly archive?: string | undefined;
}

export interface FurtherServer {
  /** For `SshTunnel`, `runOnServer` and `runOverSsh`. */
  readonly destination: SshDestination;
  /** The server as it was before the installation. */
  readonly survey: SurveyedServer;
}

export const destinationAt = (environment: Environment, host: SshHost): SshDestination => ({
  host,
  configuration: environment.variable('IDUNN_SSH_CONFIG') || null,
  fleet: null,
});

export const notConfirmed = (): Answer<never> =>
  declined('words-invalid', 'the plan was not confirmed, so nothing changed', 'Answer y on a terminal, or add --yes.');

/** Asks once before it installs, and prints nothing with `json`. It keeps an installed Idunn, and can be repeated. */
export async function installOnServer(
  environment: Environment,
  typed: SshHost,
  { daemon, docker = false, yes = false, json = false, archive }: FurtherServerOptions,
): Promise<Answer<FurtherServer>> {
  const say = (...lines: string[]): void => (json ? undefined : printLines(environment.out, lines));
  const survey = await surveyServer(destinationAt(environment, typed));
  if (!survey.ok) return survey;
  const planned = planServerSetup(typed, survey.value, false);
  if (!planned.ok) return planned;
  const { host, ...plan } = planned.value;
  const destination = destinationAt(environment, host);
  if (!isEmpty(plan)) {
    say(...planLines(environment, planned.value, archive, daemon ? [START_DAEMON] : []));
    if (!(await isConfirmed(environment, { yes, json }))) return notConfirmed();
    const installed = await withUpload(environment, { destination, plan, archive, say }, (files) => files.install());
    if (!installed.ok) return installed;
  }
  if (daemon) say(`Setting up the daemon${docker ? ' and Docker' : ''} on ${host.name}…`);
  const started = daemon ? await startDaemon(environment, destination, docker) : answered(null);
  return started.ok ? answered({ destination, survey: survey.value }) : started;
}

async function startDaemon(environment: Environment, server: SshDestination, docker: boolean): Promise<Answer<null>> {
  let output = '';
  const out = { ...environment.out, write: (text: string): void => void (output += text) };
  const argv = ['setup', '--yes', '--json', ...(docker ? ['--docker'] : [])];
  const code = await runOnServer({ ...environment, argv, out }, { ...server, mayLackFleet: true });
  if (!code.ok) return code;
  if (code.value === EXIT.done) return answered(null);
  const { refusal } = (jsonOf(output) ?? {}) as { readonly refusal?: RefusalAnswer };
  return refusal
    ? { ok: false, refusal }
    : decline('server-install-failed', `idunn setup on ${server.host.url} failed`);
}
