import type { ProxyRules } from './rules.ts';

export const nginxRules: ProxyRules = {
  unmet: () => ({}),
  speaksH2c: false,
  contract: ({ protocol }) => ({ driver: protocol === 'tcp' ? 'nginx-stream' : 'nginx' }),
};
