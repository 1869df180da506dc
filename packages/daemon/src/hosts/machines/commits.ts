// Which commits the daemon sends to an agent. The agent fetches the others from their origin.

import { type AnyPlan, PUSHED_ORIGIN } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { sshAddressOf } from './ssh-address.ts';

export type CommitSource = Pick<GitSource, 'packPushed' | 'packFetched'>;

/**
 * How to pack the commit, or `null` if it is not sent. A machine that was added by ssh has neither the daemon's
 * directories nor its logins. The owner of any other agent gives it access in agent.toml.
 */
export async function packerOf(
  context: DaemonContext,
  commits: CommitSource,
  { target, machine, source: { origin } }: Pick<AnyPlan, 'target' | 'machine' | 'source'>,
): Promise<CommitSource['packPushed'] | null> {
  if (origin === PUSHED_ORIGIN) return (...request) => commits.packPushed(...request);
  const bound = context.fleet.last.fleet.bindings.get(target)?.binding.source;
  const isClosed = /^(?:\/|file:)/.test(origin) || (bound?.token ?? bound?.deploy_key) !== undefined;
  if (bound?.origin !== origin || !isClosed || (await sshAddressOf(context, machine)) === null) return null;
  return async (...request) => {
    const sent = await commits.packFetched(...request);
    // The daemon's cache may be gone. A rollback then needs no commit, and a build tries the origin.
    return !sent.ok && sent.refusal.code === 'source-commit-missing' ? ok('kept') : sent;
  };
}

/** Passes on the submodules that came by a push, and that the receiver does not know. */
export async function sendSubmodules(
  commits: Pick<CommitSource, 'packPushed'>,
  { target, source }: Pick<AnyPlan, 'target' | 'source'>,
  known: readonly string[],
  send: (commit: string, pack: AsyncIterable<Uint8Array>) => Promise<Outcome<'kept'>>,
  signal: AbortSignal,
): Promise<Outcome<'kept'>> {
  for (const { origin, commit } of source.gitlinks) {
    if (origin !== PUSHED_ORIGIN || known.includes(commit)) continue;
    const sent = await commits.packPushed({ target, commit, known }, (pack) => send(commit, pack), signal);
    if (!sent.ok) return sent;
  }
  return ok('kept');
}
