import { join } from 'node:path';
import type { RecordOf } from '@idunn/authority';
import type { BuildAnswer, ExportedBuild } from '@idunn/client';
import type { Binding } from '@idunn/config';
import { type Digest, isDigest, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { keepUpload } from '@idunn/release';
import type { ApiParts } from '../access/api/deps.ts';
import type { DaemonContext } from '../core/context.ts';
import type { Drivers } from '../core/drivers.ts';
import { admitBindings } from '../core/fleet/admit-bindings.ts';
import { whyMachineRefuses } from '../hosts/machines/refusals.ts';
import { refusedToLeave } from './preview-builds.ts';
import { dossierOf, newestIncarnation } from './verify/dossier.ts';

/** The API handlers for builds: those sealed here, and those exported to or imported from other fleets. */
export function buildParts(
  context: DaemonContext,
  { builds: shelf, hosts }: Pick<Drivers, 'builds' | 'hosts'>,
): Pick<ApiParts, 'build' | 'exportBuild' | 'takeBuild' | 'keepUpload'> {
  const { store, directories } = context;
  const sealedHere = (build: Digest): Promise<RecordOf<'incarnation'> | null> =>
    newestIncarnation(store, ({ release }) => release.build === build);

  return {
    async build(name) {
      if (!isDigest(name)) return unknown(name);
      const record = await sealedHere(name);
      if (record === null) {
        const taken = await shelf.find(name);
        return taken === null ? unknown(name) : ok(answerOf(taken));
      }
      const barred = refusedToLeave((await dossierOf(store, record.incarnation))?.plan);
      return barred ?? ok(answerOf({ build: name, target: record.target, commit: record.release.revision }));
    },
    async exportBuild(name): Promise<Outcome<ExportedBuild>> {
      const record = isDigest(name) ? await sealedHere(name) : null;
      const dossier = record === null ? null : await dossierOf(store, record.incarnation);
      if (dossier === null) return unknown(name);
      const barred = refusedToLeave(dossier.plan);
      if (barred !== null) return barred;
      const elsewhere = whyMachineRefuses(context, dossier.plan, 'export');
      if (elsewhere !== null) return refused(elsewhere);
      const { plan } = dossier;
      const whole = await hosts.withLists(plan, dossier.record.release);
      if (!whole.ok) return whole;
      const release = whole.value;
      const exported = await hosts.withFiles(plan, release, (root) =>
        shelf.export({ release, plan, root }, join(directories.cache, 'exports')),
      );
      if (!exported.ok) return exported;
      const { build, target, revision: commit } = release;
      return ok({ schema: 'idunn.exported-build/v1', build, target, commit, directory: exported.value });
    },
    async takeBuild(target, directory) {
      const binding = await bindingOf(context, target);
      if (!binding.ok) return binding;
      const taken = await shelf.take(directory, binding.value.source.builders);
      return taken.ok ? ok(answerOf(taken.value)) : taken;
    },
    async keepUpload(target, content, announcedBytes) {
      const binding = await bindingOf(context, target);
      if (!binding.ok) return binding;
      const { clock, ids } = context.machine;
      return keepUpload({ cache: directories.cache, clock, ids }, { binding: binding.value, content, announcedBytes });
    },
  };
}

async function bindingOf(context: DaemonContext, target: string): Promise<Outcome<Binding>> {
  const reading = await admitBindings(context, target);
  if (!reading.ok) return reading;
  const { fleet } = reading.value;
  const bound = fleet.bindings.get(target);
  if (bound !== undefined) return ok(bound.binding);
  return refused(refusal('target-unknown', `The fleet ${fleet.id} has no valid binding for ${target}.`));
}

const answerOf = (of: Omit<BuildAnswer, 'schema'>): BuildAnswer => ({ schema: 'idunn.build-view/v1', ...of });

const unknown = (build: string): Outcome<never> =>
  refused(refusal('build-unknown', `${build} is neither sealed here nor taken in from another fleet.`));
