import type { Image } from '../../../tests/e2e/lib/compose-host/images.ts';
import type { Visitor } from './visitor.ts';

/** A running app, whether Idunn or plain Compose runs it. */
export interface Site {
  readonly url: string;
  /** A browser without cookies. */
  visitor(): Visitor;
  /** Runs a command in a service of the compose file. Returns its output, and rejects if it fails. */
  exec(service: string, ...words: readonly string[]): Promise<string>;
}

/** A real program from a package registry, and how its owner runs and uses it. Each method rejects if the app fails. */
export interface App {
  /** Also the name of its image, and of its service in Idunn. */
  readonly name: string;
  /** Nobody may tune a rule on such an app. Its figures are also reported apart. */
  readonly isHeldOut?: true;
  /** Oldest first. Each step to the next one is a sound upgrade. */
  readonly versions: readonly string[];
  /** Where the service `web` listens. The compose file publishes the same port. */
  readonly port: number;
  /** Any version that the registry has, not only those of `versions`. */
  image(version: string): Image;
  /** The repository: `compose.yaml`, which ends with its services, and the files that it mounts. */
  files(image: string): Readonly<Record<string, string>>;
  /** Makes the user, and enough data to look like use. */
  seed(site: Site): Promise<void>;
  logIn(user: Visitor): Promise<void>;
  /** What the user who has logged in does on an ordinary day. */
  browse(user: Visitor): Promise<void>;
  browseAnonymously(visitor: Visitor): Promise<void>;
  /** Asserts that the user who has logged in finds the data of `seed`. */
  checkData(user: Visitor): Promise<void>;
  /** Statements of Playwright that log in through the form and wait for the user's data. They get `page`. */
  readonly browserCheck: string;
}

export const USER = { name: 'ada', email: 'ada@example.org', password: 'only-for-this-proof' } as const;

export const newest = (app: App): string => app.versions.at(-1) ?? '';

/** The numbers from 1 to `count`. */
export const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

/** A day of use by a user and by a stranger. It rejects unless the app is sound, whatever Idunn thinks of it. */
export async function use(app: App, site: Site): Promise<void> {
  await app.browseAnonymously(site.visitor());
  const user = site.visitor();
  await app.logIn(user);
  await app.checkData(user);
  await app.browse(user);
}
