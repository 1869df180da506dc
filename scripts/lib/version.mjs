// @ts-check
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A version in a manifest or in the lock: of our packages, where one depends on another. */
const OURS = /("@idunn\/[\w-]+": ")\d[^"]*/g;
/** A package's own version follows its name. */
const OWN = /("name": "(?:idunn|@idunn\/[\w-]+)",\s+"version": ")[^"]*/g;

/**
 * The files that state the version, each with its text for `version`. Programs read it from these at run time.
 * The text is edited in place, because npm would drop lines of the lock that tests/house/lock.test.ts needs.
 * @param {string} root @param {string} version @returns {[string, string][]}
 */
export function versionedFiles(root, version) {
  const manifests = readdirSync(join(root, 'packages')).map((name) => `packages/${name}/package.json`);
  return ['package.json', 'package-lock.json', ...manifests].map((file) => [
    file,
    readFileSync(join(root, file), 'utf8').replaceAll(OURS, `$1${version}`).replaceAll(OWN, `$1${version}`),
  ]);
}

/** @param {string} root @param {string} version */
export function setVersion(root, version) {
  for (const [file, text] of versionedFiles(root, version)) writeFileSync(join(root, file), text);
}

/** @type {(version: string, other: string) => boolean} */
export const isOlder = (version, other) => version.localeCompare(other, 'en', { numeric: true }) < 0;

/**
 * Gives the newest section its version and date. Throws if that section is not waiting for this release.
 * @param {string} changelog @param {string} version @param {Date} today
 */
export function datedChangelog(changelog, version, today) {
  const heading = /^## .*/m.exec(changelog)?.[0] ?? '';
  if (heading !== '## Unreleased' && heading !== `## ${version}`) {
    throw new Error(
      `CHANGELOG.md must begin with a section "## Unreleased" or "## ${version}" that lists the changes.`,
    );
  }
  return changelog.replace(heading, `## ${version}, ${today.toLocaleDateString('en-GB', { dateStyle: 'long' })}`);
}
