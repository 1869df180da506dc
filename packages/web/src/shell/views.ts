import { lazy } from 'react';

/** The views that the sidebar can list. An icon is an SVG path in a square of 24. */
export const SECTIONS = [
  {
    path: '/',
    title: 'Services',
    icon: 'M4 4h6v6H4zm10 0h6v6h-6zM4 14h6v6H4zm10 0h6v6h-6z',
    View: lazy(() => import('../views/fleet/fleet.tsx')),
  },
  {
    path: '/incidents',
    title: 'Incidents',
    icon: 'M12 3 22 20H2zm0 7v4m0 3v.1',
    View: lazy(() => import('../views/incidents/incidents.tsx')),
  },
  {
    path: '/activity',
    title: 'Activity',
    icon: 'M2 12h4l3-8 6 16 3-8h4',
    View: lazy(() => import('../views/activity/activity.tsx')),
  },
  {
    path: '/ladder',
    title: 'Environments',
    icon: 'M3 20h5v-5h5v-5h5V5h3',
    View: lazy(() => import('../views/ladder/ladder.tsx')),
  },
  {
    path: '/machines',
    title: 'Machines',
    icon: 'M3 4h18v6H3zm0 10h18v6H3zM7 7h.1M7 17h.1',
    View: lazy(() => import('../views/machines/machines.tsx')),
  },
  {
    path: '/notifications',
    title: 'Notifications',
    icon: 'M6 9a6 6 0 0 1 12 0v5l2 3H4l2-3zm4 12h4',
    View: lazy(() => import('../views/notifications/notifications.tsx')),
  },
  {
    path: '/people',
    title: 'People',
    icon: 'M12 3a4 4 0 1 0 .01 0M4 21c0-8 16-8 16 0',
    View: lazy(() => import('../views/people/people.tsx')),
  },
];

export const FIRST_DEPLOYMENT = '/new/:target';
export const SERVICE = '/services/:target';

export const VIEWS = [
  ...SECTIONS,
  { path: SERVICE, title: 'Service', View: lazy(() => import('../views/service/service.tsx')) },
  {
    path: FIRST_DEPLOYMENT,
    title: 'New service',
    View: lazy(() => import('../views/first-deployment/first-deployment.tsx')),
  },
  { path: '/new', title: 'New service', View: lazy(() => import('../views/new-service/new-service.tsx')) },
];
