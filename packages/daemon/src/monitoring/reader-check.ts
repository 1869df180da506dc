import type { DoctorCheck } from '@idunn/client';
import { type Fleet, isFromGit } from '@idunn/config';
import type { GitSource } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import type { DaemonHost } from '../core/context.ts';

/** Timeout for reading origins, in case a disk hangs. */
const PATIENCE_MS = 10_000;
/** The default Git reader account on a machine that has no dedicated one. */
const SHARED_ACCOUNT = 'nobody';
const CREATE_ACCOUNT_REMEDY =
  'Run idunn setup, or useradd --system --shell /usr/sbin/nologin idunn-reader and restart the daemon.';

type Git = Pick<GitSource, 'reader' | 'readable'>;

/** Reports which user reads repositories, and whether that user can read all of the fleet's local origins. */
export async function readerCheck(
  { user, timers }: Pick<DaemonHost, 'user' | 'timers'>,
  { bindings }: Pick<Fleet, 'bindings'>,
  git: Git,
): Promise<DoctorCheck> {
  const timeout = new AbortController();
  const cancel = timers.after(PATIENCE_MS, () => timeout.abort());
  const check = 'git reader';
  const bad = (detail: string, remedy: string): DoctorCheck => ({ check, verdict: 'bad', detail, remedy });
  const sources = [...bindings.values()].map(({ binding }) => binding.source);
  try {
    if (sources.length > 0 && !sources.some(isFromGit)) {
      // The name `git` makes this replace the CLI's own check for Git.
      return { check: 'git', verdict: 'good', detail: 'none is needed: no source is a repository', remedy: null };
    }

    const reader = await git.reader(timeout.signal);
    if (!reader.ok) return bad(reader.refusal.reason, reader.refusal.remedy);
    const { account } = reader.value;
    const who =
      account === null ? `${user.name}, the daemon's own user` : `${account.name}, user ${account.uid} of this machine`;
    const ownOrigins = await countReadable(git, localOrigins(bindings, 'own'), timeout.signal);
    if (!ownOrigins.ok)
      return bad(`repositories are read as ${who}: ${ownOrigins.refusal.reason}`, ownOrigins.refusal.remedy);

    // A region's member runs the region's services without their repositories, so an unreadable one is only a note.
    const regionOrigins = await countReadable(git, localOrigins(bindings, 'of-region'), timeout.signal);
    if (!regionOrigins.ok) {
      const remedy = 'Only idunn up needs it. Name an origin that every machine reaches, or deploy where this one is.';
      return {
        check,
        verdict: 'note',
        detail: `repositories are read as ${who}: ${regionOrigins.refusal.reason}`,
        remedy,
      };
    }

    const count = ownOrigins.value + regionOrigins.value;
    const detail = `repositories are read as ${who}; local origins of this fleet, all readable: ${count}`;
    if (account?.name !== SHARED_ACCOUNT) return { check, verdict: 'good', detail, remedy: null };
    return {
      check,
      verdict: 'note',
      detail: `${detail}; other programs may be that user too`,
      remedy: CREATE_ACCOUNT_REMEDY,
    };
  } finally {
    cancel();
  }
}

async function countReadable(git: Git, origins: ReadonlySet<string>, signal: AbortSignal): Promise<Outcome<number>> {
  for (const origin of origins) {
    const read = await git.readable(origin, signal);
    if (!read.ok) return read;
  }
  return ok(origins.size);
}

function localOrigins(bindings: Fleet['bindings'], whose: 'own' | 'of-region'): ReadonlySet<string> {
  const chosen = [...bindings.values()].filter(({ binding }) => (binding.region === undefined) === (whose === 'own'));
  const all = chosen.flatMap(({ binding: { source } }) => [source, ...source.submodule]);
  return new Set(all.map(({ origin }) => origin).filter((origin) => origin.startsWith('/')));
}
