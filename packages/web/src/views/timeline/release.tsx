import type { DossierAnswer, Inspect, SealedReleaseAnswer } from '@idunn/client';
import { projectOf } from '@idunn/schemas/traits';
import { useAnswer } from '../../api.ts';
import { FleetCommand } from '../../components/command.tsx';
import { Ago, Digest, Refusal } from '../../components/index.ts';
import { Facts, Table, words } from '../service/bits.tsx';

const code = (text: string | undefined) => text && <code>{text}</code>;

export function Release({ id }: { readonly id: string }) {
  const found = useAnswer<Inspect>(`/v1/inspect/${encodeURIComponent(id)}`);
  if (found === null) return <p className="muted">Reading the release…</p>;
  if (!found.ok) return <Refusal refusal={found.refusal} />;
  if (found.value.kind !== 'release') return <p className="notice bad">{id} is not a release.</p>;
  const sealed = found.value.value as SealedReleaseAnswer;
  const dossier: Partial<DossierAnswer> = found.value.dossier ?? {};
  const { source, steps, prebuilt, signer } = dossier.plan ?? found.value.sitePlan ?? {};
  const authorization = source?.authorization;
  return (
    <>
      <div className="columns">
        <section className="card">
          <h2>
            Source of <Digest value={sealed.release} />
          </h2>
          <Facts
            of={{
              Commit: code(sealed.revision),
              Origin: source && `${source.origin} ${source.ref} (${source.selection})`,
              Tree: code(source?.tree),
              Recipe:
                source &&
                projectOf(dossier.plan?.launch) === null &&
                words(source.recipePath, <Digest value={source.recipeDigest} />),
              Submodules: source?.gitlinks.map(({ path, commit }) => `${path} at ${commit}`).join(', ') || null,
              Build: code(sealed.build),
              Release: code(sealed.release),
              Installed: code(dossier.directory),
            }}
          />
        </section>
        <section className="card">
          <h2>Signatures</h2>
          <Facts
            of={{
              Sealed: words(dossier.sealedAt && <Ago at={dossier.sealedAt} />, 'by the key', code(sealed.sealedBy)),
              Provenance: code(sealed.provenance),
              Authorized:
                authorization && words('by the key', code(authorization.keyId), `until ${authorization.notAfter}`),
              'Service key': code(signer?.keyId),
              'Ready receipt': code(dossier.receipt ?? undefined),
              Prebuilt: prebuilt?.artifacts.map((one) => `${one.id}, brought by ${one.broughtBy}`).join('; '),
            }}
          />
          <p className="muted">
            These are the records. <FleetCommand line={`idunn verify ${sealed.target}`} /> checks the live release
            against them.
          </p>
        </section>
      </div>
      <Table
        title="Steps"
        rows={steps}
        columns={{
          Step: (step) => step.id,
          Stage: (step) => step.stage,
          Runner: (step) => step.profile,
          Command: ({ argv }) => code(argv.join(' ')),
        }}
      />
      <Table
        title="Artifacts"
        rows={sealed.artifacts}
        columns={{
          Artifact: (one) => one.id,
          Files: ({ files }) => files.length.toLocaleString(),
          Bytes: ({ files }) => files.reduce((sum, { bytes }) => sum + bytes, 0).toLocaleString(),
          Digest: ({ digest }) => code(digest),
        }}
      />
    </>
  );
}
