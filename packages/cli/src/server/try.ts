import type { Answer } from '@idunn/client';
import { leaveServer, openContext, useServer } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { openWorkTree } from '../init/work-tree.ts';
import { runOnServer } from '../remote/run-on-server.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { SshTunnel } from '../remote/tunnel.ts';
import { refToTry, type TryOptions } from '../try/try.ts';

/** `idunn try --host`: pushes the commit, has the server try it, and writes the patched recipe here. */
export async function tryOnServer(
  environment: Environment,
  destination: SshDestination,
  options: TryOptions,
): Promise<Answer<number>> {
  const tree = await openWorkTree(environment, options.repository);
  if (!tree.ok) return tree;
  useServer(environment, new SshTunnel(environment, destination));
  const context = await openContext(environment, options);
  const pushed = context.ok ? await refToTry(context.value, tree.value) : context;
  leaveServer(environment);
  return pushed.ok ? runOnServer(environment, destination, { workTree: tree.value }) : pushed;
}
