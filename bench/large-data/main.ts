// Measures on a Docker host, and prints the benchmark's outcome as JSON.
import { type FileSystem, run } from '../../proofs/lib/large-data/disk.ts';
import { noSite } from '../../proofs/lib/large-data/site.ts';
import { claim } from '../../proofs/lib/proof.ts';
import { withScope } from '../../proofs/lib/stage.ts';
import { docker, enterComposeHost } from '../../tests/e2e/lib/compose-host.ts';
import { NO_RESTIC, putResticOnPath } from '../../tests/e2e/lib/restic.ts';
import type { Outcome } from '../lib/benchmark.ts';
import { summaries } from '../lib/result.ts';
import { type Measured, measureCase, type Rounds } from './case.ts';
import { figuresOf, growthOf, verdictOf } from './figures.ts';

const isQuick = process.argv.includes('--quick');
const chosen = process.env['IDUNN_BENCH_FS']?.toLowerCase().split(',');
const FILE_SYSTEMS = (['ext4', 'XFS'] as FileSystem[]).filter((name) => chosen?.includes(name.toLowerCase()) ?? true);
const SIZES = process.env['IDUNN_BENCH_GB']?.split(',').map(Number) ?? (isQuick ? [0.25] : [0.5, 5]);
const ROUNDS: Rounds = isQuick
  ? { deployments: 2, dailyBackups: 1, uploads: 1 }
  : { deployments: 10, dailyBackups: 7, uploads: 3 };

async function measure(): Promise<Outcome> {
  const cases = FILE_SYSTEMS.flatMap((fileSystem) => SIZES.map((gigabytes) => ({ fileSystem, gigabytes })));
  const all: Measured[] = [];
  for (const one of cases) {
    try {
      const measured = await withScope((scope) => measureCase(scope, one, ROUNDS));
      all.push(measured);
      for (const { name, of, unit, median, p99 } of summaries(figuresOf(measured)))
        console.error(`${name}, ${of}: ${median} ${unit}${p99 === median ? '' : `, at most ${p99}`}`);
      console.error(verdictOf(measured));
    } catch (error) {
      // The other cases take minutes, and are still worth their figures.
      console.error(`${one.fileSystem}, ${one.gigabytes} GB gave no result:`, error);
    }
  }
  return {
    figures: all.flatMap(figuresOf),
    axis: 'GB of data',
    versions: {
      Docker: await docker('version', '--format', '{{.Server.Version}}'),
      restic: (await run('restic', 'version')).split(' ')[1] ?? '',
    },
    conditions: [...growthOf(all), ...all.map(verdictOf)],
    claims: [
      claim('every case ran to its end', all.length === cases.length),
      claim('no request failed', all.length > 0 && all.every(({ failedRequests }) => failedRequests === 0)),
    ],
  };
}

if (FILE_SYSTEMS.length === 0) throw new Error('IDUNN_BENCH_FS takes ext4, xfs or both, with a comma between.');
if (!SIZES.every((size) => size >= 0.1)) throw new Error('IDUNN_BENCH_GB takes sizes from 0.1 up, such as 0.5,5.');
const lack = FILE_SYSTEMS.map(noSite).find(Boolean) || NO_RESTIC || (await enterComposeHost());
if (lack) throw new Error(`This machine cannot run it: ${lack}.`);
putResticOnPath();
process.stdout.write(JSON.stringify(await measure()), () => process.exit());
