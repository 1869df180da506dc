// The choice to put the dashboard's login in front of a new service.
import type { Answer, DashboardDomain, DomainList } from '@idunn/client';
import { Link } from 'wouter';
import { get, post, useAnswer } from '../../api.ts';
import { Option } from '../../components/form.tsx';

/** The checkbox `login`. Visitors log in at the dashboard, which therefore needs a domain. */
export function LoginOption() {
  const dashboard = useAnswer<DashboardDomain>('/v1/page/domain');
  const lacksDomain = dashboard?.ok === true && dashboard.value.url === null;
  return (
    <Option name="login" label="Require a login" disabled={dashboard === null || lacksDomain}>
      Only people who may see this service in the dashboard can open it.{' '}
      {lacksDomain && <Link href="/people">First give the dashboard a domain.</Link>}
    </Option>
  );
}

/** Saves the login for each website of a service that has not been deployed yet, so that none is ever open. */
export async function requireLogin(target: string): Promise<Answer<unknown>> {
  const list = await get<DomainList>(`/v1/targets/${target}/domains`);
  if (!list.ok) return list;
  for (const website of list.value.websites?.map(({ name }) => name) ?? [undefined]) {
    const saved = await post(`/v1/targets/${target}/login`, { login: { open: [] }, website, deploys: false });
    if (!saved.ok) return saved;
  }
  return list;
}
