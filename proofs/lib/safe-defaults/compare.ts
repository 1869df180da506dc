// Judges what Idunn's containers see against what plain Compose's see. Pure.
import { containersOf } from './life.ts';
import type { Project } from './project.ts';

/** By path or name. */
export type Contents = Readonly<Record<string, string>>;

export interface ContainerView {
  readonly variables: Contents;
  readonly settings: string | null;
  /** By the path of each place: each entry's kind, owner, mode and checksum. */
  readonly places: Readonly<Record<string, Contents>>;
}

/** What a client on another machine gets from a published port. Only the mail server tells whom it sees. */
export type Reception = 'closed' | 'answers' | 'sees the client';

export interface View {
  /** In the order of `containersOf`. */
  readonly containers: readonly ContainerView[];
  /** By service. */
  readonly ports: Readonly<Record<string, Reception>>;
}

/** `failed` counts commands that Idunn refused, and questions that a careful operator cannot agree to. */
export const FIGURES = ['lost', 'changedBackups', 'exposed', 'stuckDown', 'failed'] as const;

export interface Finding {
  readonly figure: (typeof FIGURES)[number];
  /** What differs. A life reports each subject once, because a difference stays. */
  readonly subject: string;
  readonly detail: string;
}

const NAMED_LIMIT = 3;

function differences(plain: Contents, idunn: Contents, mayHaveMore = false): string {
  const keys = Object.keys(mayHaveMore ? plain : { ...plain, ...idunn }).filter((key) => plain[key] !== idunn[key]);
  const described = keys.map((key) => `${key} is ${idunn[key] ?? 'missing'}, under Compose ${plain[key] ?? 'missing'}`);
  const more = keys.length > NAMED_LIMIT ? [`${keys.length - NAMED_LIMIT} more`] : [];
  return [...described.slice(0, NAMED_LIMIT), ...more].join('; ');
}

function containerFindings(project: Project, plain: View, idunn: View, isRestored: boolean): readonly Finding[] {
  return containersOf(project).flatMap(({ service, replica, places }, index) => {
    const [wanted, seen] = [plain.containers[index], idunn.containers[index]];
    if (wanted === undefined || seen === undefined) throw new Error(`A view lacks ${service}.`);
    const settingsIn = ({ settings }: ContainerView): Contents => (settings === null ? {} : { content: settings });
    const all: readonly Finding[] = [
      { figure: 'lost', subject: 'variables', detail: differences(wanted.variables, seen.variables) },
      { figure: 'lost', subject: 'settings', detail: differences(settingsIn(wanted), settingsIn(seen)) },
      ...places.map(
        ({ storage, path }): Finding => ({
          figure: isRestored ? 'changedBackups' : 'lost',
          subject: `${path} in ${service} ${replica}`,
          detail: differences(wanted.places[path] ?? {}, seen.places[path] ?? {}, storage === 'own'),
        }),
      ),
    ];
    return all.filter(({ detail }) => detail !== '');
  });
}

function portFindings(plain: View, idunn: View): readonly Finding[] {
  return Object.entries(plain.ports).flatMap(([service, wanted]): Finding | [] => {
    const seen = idunn.ports[service];
    // Until it has a domain, Idunn serves a website only on loopback.
    if (seen === wanted || (service === 'web' && seen === 'closed')) return [];
    return {
      figure: seen === 'closed' ? 'stuckDown' : 'exposed',
      subject: `the port of ${service}`,
      detail: `to a stranger: ${seen}, under Compose: ${wanted}`,
    };
  });
}

/** `isRestored`: both sides have just gone back to a backup. */
export const compare = (project: Project, plain: View, idunn: View, isRestored: boolean): readonly Finding[] => [
  ...containerFindings(project, plain, idunn, isRestored),
  ...portFindings(plain, idunn),
];
