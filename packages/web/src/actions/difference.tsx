import type { AnyPlanAnswer } from '@idunn/client';
import { Digest } from '../components/index.ts';
import { Disclosure } from '../views/timeline/bits.tsx';

type PlanDifference = NonNullable<AnyPlanAnswer['difference']>;

const VARIABLE = /^environment\./;

const Value = ({ text }: { readonly text: string | null }) => {
  if (text === null) return <span className="muted">not set</span>;
  return /^(?:sha256:)?[0-9a-f]{40,64}$/.test(text) ? <Digest value={text} /> : <code>{text}</code>;
};

/** Names the variables and secrets that change. The plan's other fields lie behind "Details". */
export function Difference(props: { readonly difference: PlanDifference; readonly isRollback: boolean }) {
  const { changes, changedSecrets, down } = props.difference;
  if (changes.length + changedSecrets.length === 0) {
    return <p className="notice">No difference from the version that {down ? 'served last' : 'is live'}.</p>;
  }
  const variables = changes.filter(({ setting }) => VARIABLE.test(setting));
  const others = changes.filter(({ setting }) => !VARIABLE.test(setting));
  const lostSecrets = others.flatMap(({ setting, before, after }) =>
    after === null && /^secret\..+\.variables$/.test(setting) ? (before ?? []) : [],
  );
  const now = down ? 'Served last' : 'Now';
  return (
    <>
      {props.isRollback && variables.length + lostSecrets.length > 0 && (
        <p className="notice warn">
          The variables go back too, to what that version had.
          {lostSecrets.length > 0 && ` The app no longer gets ${lostSecrets.join(', ')}.`} Later deployments keep them
          that way.
        </p>
      )}
      {variables.length > 0 && <Changes head={['Variable', now, 'Afterwards']} changes={variables} />}
      {changedSecrets.length > 0 && <p>The app gets the newest value of {changedSecrets.join(', ')}.</p>}
      {others.length > 0 && (
        <Disclosure summary="Details">
          <Changes head={['Setting', now, 'Afterwards']} changes={others} />
        </Disclosure>
      )}
    </>
  );
}

const Changes = ({ head, changes }: { readonly head: readonly string[] } & Pick<PlanDifference, 'changes'>) => (
  <table className="changes">
    <thead>
      <tr>
        {head.map((name) => (
          <th key={name}>{name}</th>
        ))}
      </tr>
    </thead>
    <tbody>
      {changes.map(({ setting, before, after }) => (
        <tr key={setting}>
          <td>{setting.replace(VARIABLE, '')}</td>
          <td>
            <Value text={before} />
          </td>
          <td>
            <Value text={after} />
          </td>
        </tr>
      ))}
    </tbody>
  </table>
);
