// Replays a website's requests, and then follows those pages for which the daemon has ordered it.
import type { PageRequest, PageResponse } from './ask.ts';
import type { PageContent } from './content.ts';
import { answerOf, type Fetch, type FollowedPage, isSuccess, type PageAnswer, PageFollower } from './follow.ts';
import { askInRounds, type PageResult, type ReplayedProgram, type ReplayTurn, ROUND_LIMITS } from './rounds.ts';

/** How often a page is followed again: while it looks broken and there is patience, or while it keeps working. */
const FURTHER_VISITS = { failing: 5, working: 2 } as const;

export type VisitedPage = PageResult & FollowedPage;

/** Like `askInRounds`, and within the same time. A page that found no time to be followed has only its response. */
export async function visitPages(
  requests: readonly PageRequest[],
  repeated: 'failing' | 'working',
  program: ReplayedProgram,
  turn: ReplayTurn = { spentMs: 0, websites: 1 },
): Promise<readonly VisitedPage[]> {
  const endMs = program.nowMs() + (ROUND_LIMITS.allRoundsMs - turn.spentMs) / turn.websites;
  const answers = new Map<number, PageAnswer | null>();
  const ask: ReplayedProgram['ask'] = async (request, index) => {
    if (request.follow === undefined) return program.ask(request, index);
    const { response, content } = await askForContent(program, request, index);
    const { status, fault } = response;
    answers.set(index, status !== null && fault === null ? answerOf(request, status, content, 'page') : null);
    return response;
  };
  const pages: VisitedPage[] = [...(await askInRounds(requests, repeated, { ...program, ask }, turn))];

  let isOver = false;
  const fetchFor =
    (index: number): Fetch =>
    async (request) => {
      if ((isOver ||= program.nowMs() >= endMs)) return null;
      const { response, content } = await askForContent(program, request, index);
      const { status, fault, neededNetwork } = response;
      // The program may now be blocked or gone, so its further answers would prove nothing.
      isOver ||= fault === 'hang' || fault === 'drop';
      return isOver || status === null || (fault !== null && neededNetwork) ? null : { status, content };
    };

  const patienceMs = Math.max(0, ...requests.map(({ follow }) => follow?.patienceMs ?? 0));
  const furtherVisits = repeated === 'working' || patienceMs > 0 ? FURTHER_VISITS[repeated] : 0;
  let due = [...requests.entries()].filter(([index]) => answers.get(index));
  for (let visit = 0; visit <= furtherVisits && due.length > 0; visit++) {
    if (visit > 0) await program.pause(Math.max(0, Math.min(patienceMs / furtherVisits, endMs - program.nowMs())));
    const follower = new PageFollower();
    for (const [index, request] of due) {
      const fetch = fetchFor(index);
      const first = visit === 0 ? answers.get(index) : await askAgain(request, fetch);
      const followed = first && (await follower.follow(request, first, fetch));
      const page = pages[index];
      if (!first || !page || isOver) continue;
      const { landing: _landing, assets: _assets, ...response } = page;
      pages[index] = { ...response, status: first.status, ...followed };
    }
    const isDue = (page: VisitedPage): boolean => (repeated === 'working' ? works(page) : looksBroken(page, pages));
    due = due.filter(([index]) => !isOver && pages[index] && isDue(pages[index]));
  }
  return pages;
}

async function askForContent(
  program: ReplayedProgram,
  request: PageRequest,
  index: number,
): Promise<{ response: PageResponse; content: PageContent }> {
  let content: PageContent = { headers: {}, body: Buffer.alloc(0) };
  const response = await program.ask(request, index, (read) => void (content = read));
  return { response, content };
}

async function askAgain(request: PageRequest, fetch: Fetch): Promise<PageAnswer | null> {
  const response = await fetch(request);
  return response === null || response.status >= 500
    ? null
    : answerOf(request, response.status, response.content, 'page');
}

const works = ({ status, assets }: VisitedPage): boolean => isSuccess(status ?? 0) && !assets?.missing.length;

/** A program that is still starting may show one notice at every path. */
function looksBroken(page: VisitedPage, all: readonly VisitedPage[]): boolean {
  const digest = page.landing?.isShell ? undefined : page.landing?.digest;
  return !works(page) || (digest !== undefined && all.some((one) => one !== page && one.landing?.digest === digest));
}
