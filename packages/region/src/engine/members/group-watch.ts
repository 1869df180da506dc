import type { Clock, Refusal } from '@idunn/kernel';
import type { GroupMember, GroupVerdict, MachineGroup } from '../../ports/machine-end.ts';
import type { SeenMember } from '../../ports/roster.ts';

const SURVEY_EVERY_MS = 30_000;
const AFTER_FAILURE_MS = 5_000;
const LOOK_EVERY_MS = 500;
/** This many failures in a row are ignored, so that a throttled or lost request raises no incident. */
const FAILURES_EXCUSED = 2;
const UNCHECKED = { kind: 'unchecked', because: 'is not yet confirmed by the Auto Scaling group' } as const;

const keyOf = ({ identity, address }: GroupMember): string => `${identity} ${address}`;

/** What the provider last said about each member. The answers stay while its API is down. */
export class GroupWatch {
  readonly driver: MachineGroup;
  /** The group's minimum size. */
  least = 1;
  refusal: Refusal | null = null;
  readonly #clock: Clock;
  #verdicts = new Map<string, GroupVerdict | undefined>();
  #surveyedMs = Number.NEGATIVE_INFINITY;
  #failures = 0;

  constructor(driver: MachineGroup, clock: Clock) {
    this.driver = driver;
    this.#clock = clock;
  }

  doubtOf(member: GroupMember): SeenMember['doubt'] {
    const verdict = this.#verdicts.get(keyOf(member)) ?? UNCHECKED;
    return verdict.kind === 'confirmed' ? undefined : verdict;
  }

  /** Queries the provider if a member is new or the answers are old. Returns the delay before the next round. */
  async round(members: readonly GroupMember[]): Promise<number> {
    const nowMs = this.#clock.monotonicMs();
    const areKnown = members.every((member) => this.#verdicts.has(keyOf(member)));
    if (areKnown && nowMs - this.#surveyedMs < SURVEY_EVERY_MS) return LOOK_EVERY_MS;
    const survey = await this.driver.survey(members);
    this.#failures = survey.ok ? 0 : this.#failures + 1;
    this.refusal = !survey.ok && this.#failures > FAILURES_EXCUSED ? survey.refusal : null;
    if (!survey.ok) return AFTER_FAILURE_MS;
    this.#surveyedMs = nowMs;
    this.least = survey.value.least;
    this.#verdicts = new Map(members.map((member, index) => [keyOf(member), survey.value.verdicts[index]]));
    return LOOK_EVERY_MS;
  }
}
