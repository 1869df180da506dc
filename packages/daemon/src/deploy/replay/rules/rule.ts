// What every rule of an inspection has in common. Rules are pure.
import type { Inspection, InspectionOrders, ReplayedPage } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import type { Json, Question } from '@idunn/kernel';
import type { RehearsalFinding, RehearsedCount } from '@idunn/schemas';
import type { SampledRequest } from '../sample.ts';

/** One request, with the new version's response and, if it was asked, the old one's. */
export interface PageComparison {
  readonly visit: SampledRequest;
  readonly candidate: ReplayedPage;
  readonly live?: ReplayedPage | undefined;
}

/** What the live version showed in its own rehearsal. */
export interface Remembered {
  /** For each pattern of paths, the ways in which it did not serve them. The set is empty if it served all. */
  readonly ways: ReadonlyMap<string, ReadonlySet<string>>;
  readonly missingAssets: ReadonlySet<string>;
}

/** What the two versions did, each on a fresh copy. The live version runs only if a rule has a suspicion. */
export interface CopyObservations {
  readonly target: string;
  readonly pages: readonly PageComparison[];
  readonly candidate: Omit<Inspection, 'pages'>;
  readonly live?: Omit<Inspection, 'pages'> | undefined;
  /** Why the live version did not run, although a rule asked for that. */
  readonly whyNoLive?: string | undefined;
  /** Logged-in requests were ordered. `pages` lacks those that found no time. */
  readonly hasLogins?: boolean;
  /** The names of the new version's own checks. */
  readonly checks?: readonly string[];
  readonly remembered?: Remembered | undefined;
}

/** What the inspection must do besides replaying the requests. */
export type Measures = Omit<InspectionOrders, 'requests' | 'repeated'>;

/** What the live version must be tried for, before the new one can be blamed. */
export interface Suspicion {
  readonly pages?: readonly PageComparison[];
  readonly measures?: Measures;
}

export interface RuleFinding extends Omit<RehearsalFinding, 'rule'> {
  /** For a stop: what to do, apart from the flag that overrides it. */
  readonly remedy?: string;
  /** For a stop that only consent lifts, and `--deploy-anyway` does not. */
  readonly questions?: readonly Question[];
  /** Where to learn more. It is shown whether the finding stops or only warns. */
  readonly hint?: string | undefined;
  /** For a stop: fields for the refusal's detail. */
  readonly detail?: Readonly<Record<string, Json>>;
  /** The pages that the finding is about. The report marks them. */
  readonly pages?: readonly PageComparison[];
  /** If set, the new version first gets a second start, and this long there to mend those pages. */
  readonly patienceMs?: number;
}

export interface RuleResult {
  readonly findings: readonly RuleFinding[];
  /** A clause for the summary, such as `rows and files are all there`. */
  readonly covered?: string | undefined;
  readonly counts?: readonly RehearsedCount[];
}

export interface InspectionRule {
  readonly name: string;
  /** The key under `[rehearsal]` that says whether its stops count. Without one, they always do. */
  readonly setting: 'replay' | 'compare' | null;
  /** The machine must follow each page's redirects, and load its scripts and styles. */
  readonly followsPages?: true;
  /** What the machine must measure of the new version. */
  measures?(plan: Plan): Measures;
  /** `null` if the live version need not run for this rule. */
  suspicion?(observed: CopyObservations): Suspicion | null;
  judge(observed: CopyObservations): RuleResult;
}

const NAMED_ITEMS = 5;

/** Names the first few items, and counts the rest. */
export function listOf(items: readonly string[]): string {
  const more = items.length > NAMED_ITEMS ? [`and ${items.length - NAMED_ITEMS} more`] : [];
  return [...items.slice(0, NAMED_ITEMS), ...more].join(', ');
}
