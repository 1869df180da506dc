// Explains why an ssh connection ended before the bridge on the server sent its greeting.
import type { RefusalAnswer } from '@idunn/client';
import { type Code, refusal } from '@idunn/kernel';
import { subcodeOf } from '@idunn/kernel/messages';

/** The result of an ssh process that sent no greeting. */
export interface SshEnd {
  /** `null`: a signal killed it. `'given-up'`: this command killed it. */
  readonly exitCode: number | null | 'given-up';
  readonly out: string;
  readonly err: string;
}

/** The exit code of ssh's own failures. Any other code comes from the server's shell. */
export const SSH_FAILED = 255;
const NOT_FOUND = 127;
const SHOWN_LINES = 8;
const SHOWN_CHARACTERS = 300;

/** Builds the refusal for a bridge that did not start. It includes the last output of ssh and the server. */
export function whyNoGreeting(url: string, end: SshEnd): RefusalAnswer {
  const [code, reason] = diagnose(url, end);
  const lines = `${end.out}\n${end.err}`.split(/\r?\n/).filter((line) => line.trim() !== '');
  const lastOutput = lines.slice(-SHOWN_LINES).map((line) => line.slice(0, SHOWN_CHARACTERS));
  return { ...remoteRefusal(code, reason), ...(lastOutput.length === 0 ? {} : { detail: { ssh: lastOutput } }) };
}

export const remoteRefusal = (code: Code, reason: string): RefusalAnswer => ({
  code,
  reason,
  remedy: refusal(code, reason).remedy,
});

export const isAnothersDaemon = (why: RefusalAnswer): boolean => subcodeOf(why) === 'daemon-of-another-user';

function diagnose(url: string, { exitCode, err }: SshEnd): [Code, string] {
  if (exitCode === SSH_FAILED && /Host key verification failed/.test(err)) {
    const problem = /HOST IDENTIFICATION HAS CHANGED/.test(err) ? 'differs from the known one' : 'is not known';
    return ['host-key-untrusted', `the host key of ${url} ${problem}`];
  }
  if (exitCode === SSH_FAILED && /Permission denied \(|Too many authentication failures/.test(err)) {
    return ['host-login-refused', `${url} refused the login`];
  }
  if (exitCode === SSH_FAILED || exitCode === null) return ['host-unreachable', `ssh did not reach ${url}`];
  if (/^sudo: idunn: /m.test(err)) return ['host-idunn-missing', `idunn is not on the PATH of sudo on ${url}`];
  if (exitCode === NOT_FOUND && !/\bsudo\b/.test(err))
    return ['host-idunn-missing', `idunn is not on the PATH of ${url}`];
  if (/unknown command 'bridge'/.test(err))
    return ['host-version-mismatch', `the Idunn of ${url} is too old for --host`];
  if (exitCode !== 'given-up' && /\bsudo(?:ers|-rs)?\b|not allowed to execute/.test(err)) {
    return ['host-sudo-refused', `sudo did not run idunn on ${url}`];
  }
  if (exitCode === 'given-up') return ['host-answer-unexpected', `${url} stayed silent, or printed without end`];
  return ['host-answer-unexpected', `the shell of ${url} exited with ${exitCode} before Idunn answered`];
}
