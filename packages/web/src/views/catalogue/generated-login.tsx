import type { TemplateLogin } from '@idunn/client';
import { useState } from 'react';
import { post } from '../../api.ts';
import { useSubmit } from '../../components/form.tsx';
import { Copy, Refusal } from '../../components/index.ts';

type Values = TemplateLogin['values'];

/** Shows the users and passwords that Idunn generated for a template. It asks only on a click, which is recorded. */
export function GeneratedLogin({ target }: Readonly<{ target: string }>) {
  const [login, setLogin] = useState<TemplateLogin | null>(null);
  const { isPending, refusal, submit } = useSubmit();
  async function show(): Promise<void> {
    const shown = await submit(() => post<TemplateLogin>(`/v1/targets/${target}/template/login`, {}));
    if (shown.ok) setLogin(shown.value);
  }
  if (login === null) {
    return (
      <div className="row">
        <button type="button" disabled={isPending} onClick={() => void show()}>
          Show the generated login
        </button>
        {refusal && <Refusal refusal={refusal} />}
      </div>
    );
  }
  const { setup, values } = login;
  const [logins, others] = [values.filter(({ isLogin }) => isLogin), values.filter(({ isLogin }) => !isLogin)];
  return (
    <div className="stack generated-login" role="status">
      {setup && (
        <>
          <p>Until you open the app to everybody, your browser asks for this:</p>
          <ValueList
            values={[
              { name: 'User name', value: setup.user, usedAs: [], isLogin: true },
              { name: 'Setup password', value: setup.password, usedAs: [], isLogin: true },
            ]}
          />
        </>
      )}
      {logins.length > 0 ? (
        <ValueList values={logins} />
      ) : (
        <p>Idunn found no login among the generated values. The app may make its first visitor the administrator.</p>
      )}
      {others.length > 0 && (
        <details>
          <summary>Other generated values ({others.length})</summary>
          <ValueList values={others} />
        </details>
      )}
    </div>
  );
}

function ValueList({ values }: Readonly<{ values: Values }>) {
  const rows = values.map(({ name, value, usedAs }) => (
    <div key={name} className="field">
      <span className="label">{usedAs.join(', ') || name}</span>
      <div className="command">
        <code>{value}</code>
        <Copy text={value} label={name} />
      </div>
    </div>
  ));
  return <div className="stack">{rows}</div>;
}
