import { type VisitOptions, visit } from '../../../tests/cluster/lib/traffic.ts';
import type { Scope } from '../../../tests/e2e/lib/fleet.ts';

/** One request to the sample. */
export interface SampleAnswer {
  /** Since the first request. */
  readonly sentMs: number;
  /** `null` if the request failed. */
  readonly build: string | null;
  readonly body: string;
}

export interface RequestStream {
  readonly answers: readonly SampleAnswer[];
  /** Waits for the requests under way. */
  stop(): Promise<readonly SampleAnswer[]>;
}

const TIMEOUT_MS = 5_000;

/** Sends requests at a fixed rate, so that one that hangs hides no later failure. None is tried twice. */
export function sendRequests(scope: Scope, url: string, perSecond: number, options: VisitOptions = {}): RequestStream {
  const answers: SampleAnswer[] = [];
  const sent: Promise<void>[] = [];
  const begunMs = performance.now();
  async function send(): Promise<void> {
    const sentMs = performance.now() - begunMs;
    const { status, body } = await visit(url, { timeoutMs: TIMEOUT_MS, ...options });
    answers.push({ sentMs, build: status === 200 ? (body.split(' ')[0] ?? null) : null, body });
  }
  const timer = setInterval(() => sent.push(send()), 1_000 / perSecond);
  scope.after(async () => clearInterval(timer));
  return {
    answers,
    async stop() {
      clearInterval(timer);
      await Promise.all(sent);
      return answers.toSorted((one, other) => one.sentMs - other.sentMs);
    },
  };
}

export const failuresIn = (answers: readonly SampleAnswer[]): readonly SampleAnswer[] =>
  answers.filter(({ build }) => build === null);

/** How many pods of the build have answered. */
export const podsHeard = (answers: readonly SampleAnswer[], build: string): number =>
  new Set(answers.filter((one) => one.build === build).map(({ body }) => body)).size;
