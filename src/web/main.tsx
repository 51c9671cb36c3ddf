import { render } from 'preact';
import { App } from './app.tsx';
import { routeOf } from './route.ts';
import { preloadPage } from './shown-page.tsx';
import { ConsoleStore } from './store.ts';

new ConsoleStore((store) => render(<App store={store} />, document.body)).identify();
preloadPage(routeOf(location.hash));
