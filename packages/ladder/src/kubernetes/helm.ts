import { gunzipSync } from 'node:zlib';
import {
  absent,
  canonicalJson,
  type Evidence,
  type Json,
  type JsonObject,
  type Outcome,
  ok,
  refusal,
  refused,
  seen,
  unknown,
} from '@idunn/kernel';
import { z } from 'zod';
import type { InstalledChart } from '../operations/port.ts';
import type { KubeApi } from './api.ts';
import { listAll } from './list.ts';

/** The limit on the unpacked size. No real Helm release is larger. */
const UNPACKED_LIMIT = 64 * 1_048_576;

const secretSchema = z.object({
  metadata: z.object({ name: z.string(), labels: z.record(z.string(), z.string()).default({}) }),
  type: z.string().default(''),
  data: z.record(z.string(), z.string()).default({}),
});

const releaseSchema = z.object({
  name: z.string(),
  version: z.int().positive(),
  chart: z.object({ metadata: z.object({ name: z.string(), version: z.string().default('') }) }),
  config: z.record(z.string(), z.json()).nullish(),
});

export type StoredRelease = Omit<InstalledChart, 'chart'>;

/**
 * The charts deployed in a namespace, from Helm's own records there. If one cannot be read, the whole call is refused.
 */
export async function installedCharts(api: KubeApi, namespace: string): Promise<Outcome<readonly InstalledChart[]>> {
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/secrets`;
  const listed = await listAll(api, path, secretSchema, { labelSelector: 'owner=helm,status=deployed' });
  if (!listed.ok) return listed;
  const charts: InstalledChart[] = [];
  for (const { metadata, data } of listed.value.items.filter(({ type }) => type === 'helm.sh/release.v1')) {
    const release = unpack(data['release'] ?? '');
    if (release === null) {
      const reason = `${metadata.name} in ${namespace} is not a release that can be read.`;
      return refused(refusal('cluster-answer-unreadable', reason));
    }
    const { name: chart, version: chartVersion } = release.chart.metadata;
    charts.push({
      chart,
      chartVersion,
      release: release.name,
      revision: release.version,
      values: release.config ?? {},
    });
  }
  return ok(charts);
}

/**
 * The values of one chart's deployed release. Other charts and undeployed revisions are ignored. Two deployed releases
 * of the chart give `unknown`.
 */
export async function storedReleaseValues(
  api: KubeApi,
  namespace: string,
  chart: string,
): Promise<Evidence<StoredRelease>> {
  const installed = await installedCharts(api, namespace);
  if (!installed.ok) return unknown(installed.refusal.reason);
  const releases = installed.value.filter((entry) => entry.chart === chart);
  const [only] = releases;
  if (only === undefined) return absent;
  const { chart: _, ...stored } = only;
  if (releases.length === 1) return seen(stored);
  return unknown(`${releases.map(({ release }) => release).join(' and ')} in ${namespace} are both of chart ${chart}`);
}

/** A secret's value is base64. Inside it, Helm stores JSON that is gzipped and base64-encoded again. */
function unpack(data: string): z.infer<typeof releaseSchema> | null {
  try {
    const packed = Buffer.from(Buffer.from(data, 'base64').toString('latin1'), 'base64');
    const read = releaseSchema.safeParse(
      JSON.parse(gunzipSync(packed, { maxOutputLength: UNPACKED_LIMIT }).toString('utf8')),
    );
    return read.success ? read.data : null;
  } catch {
    return null;
  }
}

/**
 * The sorted paths at which the declared and stored values differ. The values are omitted, because they may be secret.
 */
export function valueDrift(declared: JsonObject, stored: JsonObject): readonly string[] {
  return drift(declared, stored, '').toSorted();
}

function drift(a: Json | undefined, b: Json | undefined, at: string): string[] {
  if (isObject(a) && isObject(b)) {
    return [...new Set([...Object.keys(a), ...Object.keys(b)])].flatMap((key) =>
      drift(a[key], b[key], at === '' ? key : `${at}.${key}`),
    );
  }
  const same = a === undefined || b === undefined ? a === b : canonicalJson(a) === canonicalJson(b);
  return same ? [] : [at];
}

/** One chart in two namespaces. */
export interface ChartDrift {
  /** Includes the release name if a namespace has several releases of the chart. */
  readonly chart: string;
  /** The version on each side; `null` if the chart is not installed. */
  readonly from: string | null;
  readonly to: string | null;
  /** Where the values differ. */
  readonly values: readonly string[];
}

/** Compares two namespaces' charts by chart name, because a release usually has a different name in each slot. */
export function chartDrift(from: readonly InstalledChart[], to: readonly InstalledChart[]): readonly ChartDrift[] {
  const hasSeveralReleases = (chart: string): boolean =>
    [from, to].some((side) => side.filter((entry) => entry.chart === chart).length > 1);
  const indexByName = (side: readonly InstalledChart[]) =>
    new Map(
      side.map((entry) => [hasSeveralReleases(entry.chart) ? `${entry.chart} (${entry.release})` : entry.chart, entry]),
    );
  const [fromCharts, toCharts] = [indexByName(from), indexByName(to)];
  return [...new Set([...fromCharts.keys(), ...toCharts.keys()])].toSorted().map((chart) => {
    const [fromChart, toChart] = [fromCharts.get(chart), toCharts.get(chart)];
    const values = fromChart === undefined || toChart === undefined ? [] : valueDrift(fromChart.values, toChart.values);
    return { chart, from: fromChart?.chartVersion ?? null, to: toChart?.chartVersion ?? null, values };
  });
}

const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
