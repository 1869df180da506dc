import type { ReactNode } from 'react';
import { Section } from '../../components/form.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { Facts, Tag } from '../service/bits.tsx';
import { type DomainDialogProps, type ListedWebsite, RemoveWebsite } from './dialogs.tsx';
import {
  type ProtectionProps,
  RemoveLogin,
  RemovePassword,
  RequireLogin,
  SetAllowed,
  SetPassword,
} from './protection-dialogs.tsx';

export const STATES = {
  live: <Tag tone="good">Live</Tag>,
  pending: <Tag tone="warn">Saved, not live yet</Tag>,
  leaving: <Tag tone="warn">Removed, still live</Tag>,
};

const loginText = ({ open, state }: NonNullable<ListedWebsite['login']>): ReactNode => (
  <>
    Required{open.length > 0 && `, except for ${open.join(', ')}`} {STATES[state]}
  </>
);

interface Opener {
  readonly open: (dialog: ReactNode) => void;
}

/** The websites of a service that has several. For any other, only what protects its one website. */
export function Websites({ open, ...props }: DomainDialogProps & Opener) {
  const { websites, password, login, allow } = props.list;
  const may = mayOperate(useSession());
  if (websites?.length === 0) return null;
  if (websites === undefined || websites.length === 1) {
    return (
      <Section title="Login or password" hint="Keeps a site private. A login admits the people of this dashboard.">
        {login && <p>Login: {loginText(login)}</p>}
        {password ? (
          <p>
            User name: <strong>{password.user}</strong> {STATES[password.state]}
          </p>
        ) : (
          !login && <p>Visitors need no password.</p>
        )}
        {allow && (
          <p>
            Allowed addresses: <strong>{allow.addresses.join(', ')}</strong> {STATES[allow.state]}
          </p>
        )}
        {may && <ProtectionButtons {...props} open={open} />}
      </Section>
    );
  }
  return (
    <Section
      title="Websites"
      hint="Each leads to one container, and has its own login or password, and allowed addresses."
    >
      {websites.map((website) => (
        <section key={website.name} className="card" aria-label={`Website ${website.name}`}>
          <div className="card-head">
            <h3>
              {website.name} {STATES[website.state]}
            </h3>
            {may && !website.isFirst && website.state !== 'leaving' && (
              <button type="button" onClick={() => open(<RemoveWebsite {...props} website={website} />)}>
                Remove
              </button>
            )}
          </div>
          <Facts
            of={{
              Address: website.urls.join(', '),
              Container: `${website.to}${website.stripsPrefix ? ', without the path' : ''}`,
              'Health path': website.health,
              Login: website.login ? loginText(website.login) : 'None',
              Password: website.password ? (
                <>
                  User {website.password.user} {STATES[website.password.state]}
                </>
              ) : (
                'None'
              ),
              'Allowed addresses': website.allow ? (
                <>
                  {website.allow.addresses.join(', ')} {STATES[website.allow.state]}
                </>
              ) : (
                'All'
              ),
            }}
          />
          {may && website.state !== 'leaving' && <ProtectionButtons {...props} website={website} open={open} />}
        </section>
      ))}
    </Section>
  );
}

function ProtectionButtons({ open, ...props }: ProtectionProps & Opener) {
  const { password, login } = props.website ?? props.list;
  return (
    <div className="row">
      <button type="button" onClick={() => open(<RequireLogin {...props} />)}>
        {login ? 'Change the open paths' : 'Require a login'}
      </button>
      {login && (
        <button type="button" onClick={() => open(<RemoveLogin {...props} />)}>
          Remove login
        </button>
      )}
      <button type="button" onClick={() => open(<SetPassword {...props} />)}>
        {password ? 'Change the password' : 'Set a password'}
      </button>
      {password && (
        <button type="button" onClick={() => open(<RemovePassword {...props} />)}>
          Remove the password
        </button>
      )}
      <button type="button" onClick={() => open(<SetAllowed {...props} />)}>
        Allowed addresses
      </button>
    </div>
  );
}
