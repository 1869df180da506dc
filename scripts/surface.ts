import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { ROOT } from '../tests/house/lib/repository.ts';
import { faultsOf, readReleases, recordOf } from '../tests/house/lib/surface/releases.ts';
import { surfaceNow } from '../tests/house/lib/surface/surface.ts';

const git = (...args: string[]): string => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trimEnd();

function refuse(why: string): never {
  process.stderr.write(`Nothing is written. ${why}\n`);
  process.exit(1);
}

// Run at a release: it adds the record of HEAD, and the surface test holds that record from then on.
const record = recordOf(git('rev-parse', 'HEAD').slice(0, 8));
if (existsSync(record)) refuse(`${record} exists, and a record is never written again.`);
const edited = git('status', '--porcelain', '--', 'packages', 'docs');
if (edited !== '') refuse(`A record describes a commit. Commit these first:\n${edited}`);
const now = await surfaceNow();
const faults = faultsOf(readReleases(), now);
if (faults.length > 0) refuse(`This commit breaks an earlier release:\n${faults.join('\n')}`);
writeFileSync(record, JSON.stringify(now));
process.stdout.write(`Wrote ${record}. Commit it.\n`);
