import { render } from 'preact';
import { App } from './app.tsx';
import { routeOf } from './route.ts';
import { finishSingleSignOn } from './session.ts';
import { preloadPage } from './shown-page.tsx';
import { ConsoleStore } from './store.ts';

const signedOn = finishSingleSignOn();
const { identify } = new ConsoleStore((store) => render(<App store={store} />, document.body));
void signedOn.finally(identify);
preloadPage(routeOf(location.hash));
