// Reaches a region through another of its machines while the repository's own server is down.
import { createClient } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import { printLines } from '../render/print.ts';
import { hostOf } from './host.ts';
import { HOST_SETTING, rememberedMembers } from './remembered.ts';
import type { SshDestination } from './ssh.ts';
import { SshTunnel } from './tunnel.ts';

export const CONNECT_SECONDS = 5;
const REGION_COMMANDS = /^(?:status|incidents|open|drain|rebalance|region (?:ended|code|policy))$/;

/**
 * The services that the region must have before another member may take this command. `null` if no other member may
 * take it, because the command is about the machine that receives it.
 */
export function servicesNeeded(
  command: string,
  words: readonly string[],
  named: string | undefined,
): readonly string[] | null {
  if (command === 'region dismiss') return null;
  if (named !== undefined) return command === 'up' ? words : [named];
  return REGION_COMMANDS.test(command) || (/^region (?:join|leave)$/.test(command) && words.length > 0) ? [] : null;
}

/** Connects to the repository's server, or else to another member that has `services` in its region. */
export async function reachRegion(
  environment: Environment,
  directory: string,
  server: SshDestination,
  services: readonly string[] | null,
): Promise<SshTunnel> {
  const usualTunnel = new SshTunnel(environment, server, true);
  const members = services === null ? [] : await rememberedMembers(directory, server);
  if (services === null || members.length === 0) return usualTunnel;

  const quick = { ...server, connectSeconds: CONNECT_SECONDS };
  const quickTunnel = new SshTunnel(environment, quick, true);
  const located = await quickTunnel.locate();
  if (located.ok || located.refusal.code !== 'host-unreachable') return quickTunnel;
  quickTunnel.close();

  for (const host of members.flatMap((url) => hostOf(url) ?? [])) {
    const other = new SshTunnel(environment, { ...quick, host, fleet: null }, true);
    const view = await createClient(other).region();
    if (view.ok && services.every((name) => view.value.services.some(({ service }) => service === name))) {
      printLines(environment.err, [
        `${server.host.name} does not answer, so this goes to ${host.name}, in the same region.`,
        `To go there from now on: git config ${HOST_SETTING} ${host.url}`,
      ]);
      return other;
    }
    other.close();
  }
  // No member can stand in, so try the repository's server again with the usual timeout.
  return usualTunnel;
}
