// Shows the JSON of `oasis-eval` (one method or several), `oasis-train` and `oasis-infer --preview`.
// Whatever comes from the data is set as text, never as HTML.
(() => {
  'use strict';
  const root = document.documentElement;
  const keep = (text) => { root.dataset.error ??= String(text); };  // for the tests
  addEventListener('error', (event) => keep(event.message || 'an image cannot be displayed'), true);
  addEventListener('securitypolicyviolation', (event) => keep(`blocked: ${event.blockedURI}`));

  // A picture without an address is none.
  const data = JSON.parse(document.getElementById('data').textContent,
    (key, value) => value?.uri === '' ? null : value);
  const svgNames = new Set(['svg', 'path', 'circle', 'title']);
  const clamp = (value, low, high) => Math.min(high, Math.max(low, value));
  /** The next of 1, 2, 5, 10, 20, ... that is not less. */
  const roundUp = (value) => {
    const power = 10 ** Math.floor(Math.log10(value));
    return power * [1, 2, 5, 10].find((factor) => factor * power >= value * (1 - 1e-9));
  };
  const unique = (values) => [...new Set(values)];

  /** An element with attributes, listeners (functions) and children: elements, texts or nothing. */
  function make(name, attributes = {}, ...children) {
    const element = svgNames.has(name)
      ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) {
      if (typeof value === 'function') element.addEventListener(key, value);
      else if (value === true) element.setAttribute(key, '');
      else if (value !== false && value !== undefined) element.setAttribute(key, value);
    }
    element.append(...children.flat(4).filter((child) => child !== undefined && child !== null && child !== false));
    return element;
  }

  // Numbers. JSON has no infinite ones: they are the texts "inf", "-inf" and "nan".
  function number(value) {
    if (typeof value === 'number') return value;
    return value === 'inf' ? Infinity : value === '-inf' ? -Infinity : NaN;
  }
  function format(value, decimals, sign = '') {
    if (Number.isNaN(value)) return '–';
    const text = Number.isFinite(value) ? Math.abs(value).toFixed(decimals) : '∞';
    if (Number(text) === 0) return text;
    return (value < 0 ? '−' : sign) + text;
  }
  const counted = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

  // Tables. A cell is a text, an element, or {content, sort, style}; a column is a text or {content, numeric, first}.
  function table(label, columns, rows, { foot, sortable } = {}) {
    const cell = (value, i) => {
      const { content = value, sort, style = '' } = value?.content !== undefined ? value : {};
      const element = make(i === 0 ? 'th' : 'td', { class: columns[i].numeric && 'num' },
        style ? make('span', { class: style }, content, make('span', { class: 'vh' }, ` (${style})`)) : content);
      if (i === 0) element.scope = 'row';
      element.sortKey = sort ?? element.textContent;
      return element;
    };
    const line = (cells) => make('tr', { class: cells.style }, cells.map(cell));
    const body = make('tbody', {}, rows.map(line));
    const sortBy = (heading) => {
      const before = heading.getAttribute('aria-sort');
      const order = before === 'ascending' ? 'descending'
        : before === 'descending' ? 'ascending' : columns[heading.cellIndex].first ?? 'ascending';
      for (const other of heading.parentElement.cells) other.setAttribute('aria-sort', 'none');
      heading.setAttribute('aria-sort', order);
      const sign = order === 'ascending' ? 1 : -1;
      const key = (row) => row.cells[heading.cellIndex].sortKey;
      body.append(...[...body.rows].sort((x, y) => {
        const [a, b] = [key(x), key(y)];
        if (typeof a === 'string') return sign * a.localeCompare(b, 'en', { numeric: true });
        if (Number.isNaN(a) || Number.isNaN(b)) return Number.isNaN(a) - Number.isNaN(b);
        return a === b ? 0 : sign * (a < b ? -1 : 1);
      }));
    };
    const heading = (column) => {
      const { content = column, numeric } = column;
      const element = make('th', { scope: 'col', class: numeric && 'num', 'aria-sort': sortable && 'none' });
      element.append(sortable ? make('button', { type: 'button', click: () => sortBy(element) }, content) : content);
      return element;
    };
    return make('div', { class: 'scroll', role: 'region', 'aria-label': label, tabindex: 0 },
      make('table', {}, make('thead', {}, make('tr', {}, columns.map(heading))), body,
        foot && make('tfoot', {}, line(foot))));
  }

  let groups = 0;
  /** Buttons of which one is pressed; `choose` is called with its index, first for `start`. */
  function pills(legend, labels, start, choose) {
    const name = `group-${groups++}`;
    choose(start);
    return make('fieldset', { class: 'pills' }, make('legend', {}, legend), labels.map((label, i) =>
      make('label', {}, make('input', { type: 'radio', name, checked: i === start, change: () => choose(i) }),
        make('span', {}, label))));
  }
  /** One of several contents. */
  function choices(legend, labels, build) {
    const place = make('div');
    const buttons = pills(legend, labels, 0, (i) => place.replaceChildren(build(i)));
    return make('div', {}, labels.length > 1 && buttons, place);
  }

  const facts = (pairs) => make('dl', { class: 'facts' }, pairs.filter(([, text]) => text).map(([name, text]) =>
    [make('dt', {}, name), make('dd', {}, text)]));
  const list = (texts) => make('ul', { class: 'plain' }, texts.map((text) => make('li', {}, text)));

  // Pictures on top of each other behind a divider; layers {name, uri, width}, moving ones with
  // {uris} in the place of uri, which `fps` is for.
  function pictures(what, layers, left, right, fps) {
    const frames = layers.map((layer) => (layer.uris ?? [layer.uri]).map((src, i) =>
      make('img', { src, alt: `${what}: ${layer.name}`, class: i > 0 && 'off' })));
    const images = layers.map((layer, i) =>
      make('div', { class: 'layer' }, frames[i], make('span', { class: 'tag' }, layer.name)));
    if (layers.length === 1) return make('figure', { class: 'compare' }, images);
    const shown = { left, right };
    let share = 0.5;
    const stack = make('div', { class: 'layers stacked' }, images, make('div', { class: 'divider' }));
    const stage = make('div', { class: 'stage' }, stack);
    const range = make('input', { type: 'range', min: 0, max: 100, value: 50, 'aria-label': `Divider, ${what}`,
      input: () => { share = range.value / 100; place(); } });
    const place = () => {
      const offset = stack.getBoundingClientRect().left - stage.getBoundingClientRect().left;
      const at = stack.clientWidth ? (share * stage.clientWidth - offset) / stack.clientWidth : share;
      stack.style.setProperty('--at', `${100 * clamp(at, 0, 1)}%`);
      range.setAttribute('aria-valuetext',
        `${layers[shown.left].name} ${Math.round(100 * share)} %, then ${layers[shown.right].name}`);
    };
    const side = (key) => pills(key === 'left' ? 'Left' : 'Right', layers.map((layer) => layer.name), shown[key],
      (i) => {
      shown[key] = i;
      images.forEach((image, j) => image.classList.toggle(key, i === j));
      place();
    });
    const follow = (event) => {
      const box = stage.getBoundingClientRect();
      share = clamp((event.clientX - box.left) / box.width, 0, 1);
      range.value = Math.round(100 * share);
      place();
    };
    stage.addEventListener('pointerdown', (event) => {
      const pans = event.pointerType === 'touch' && stage.classList.contains('zoomed');
      if (event.button !== 0 || pans) return;
      stage.setPointerCapture(event.pointerId);
      if (event.pointerType !== 'touch') follow(event);
    });
    stage.addEventListener('pointermove', (event) => {
      if (stage.hasPointerCapture(event.pointerId)) follow(event);
    });
    stage.addEventListener('dragstart', (event) => event.preventDefault());
    stage.addEventListener('scroll', place, { passive: true });
    new ResizeObserver(place).observe(stage);
    const zoom = pills('Size', ['Fit', '1:1', '2:1', '4:1'], 0, (i) => {
      const factor = [0, 1, 2, 4][i];
      stage.style.height = factor ? `${stage.clientHeight}px` : '';
      stage.classList.toggle('zoomed', factor > 0);
      stack.style.width = factor ? `${layers[0].width * factor / devicePixelRatio}px` : '';
      stack.style.imageRendering = factor > 1 ? 'pixelated' : '';
      stage.scrollLeft = (stage.scrollWidth - stage.clientWidth) / 2;
      stage.scrollTop = (stage.scrollHeight - stage.clientHeight) / 2;
      place();
    });
    // To and fro; beside a still the other one stands too.
    let [step, playing] = [0, true];
    const show = () => {
      if (playing) ++step;
      const length = Math.min(frames[shown.left].length, frames[shown.right].length);
      const at = length > 1 ? length - 1 - Math.abs(length - 1 - step % (2 * length - 2)) : 0;
      frames.forEach((own) => own.forEach((image, i) =>
        image.classList.toggle('off', i !== Math.min(at, own.length - 1))));
    };
    const motion = fps && pills('Motion', ['Play', 'Stop'],
      matchMedia('(prefers-reduced-motion: reduce)').matches ? 1 : 0, (i) => { playing = i === 0; });
    if (fps) setInterval(show, 1000 / fps);
    return make('figure', { class: 'compare' }, make('div', { class: 'sides' }, side('left'), side('right')),
      stage, make('div', { class: 'controls' }, range, zoom, motion));
  }

  // Curves over the same places, with one cursor. `axis`: {name, label(i), ticks: [[i, text]]}; plots:
  // {label, unit, decimals, series: [{name, label, values, faint}], marks: [i], fromZero, summary}.
  function plots(axis, all) {
    const length = Math.max(...all.flatMap((plot) => plot.series.map((line) => line.values.length)));
    const x = (i) => 1000 * i / Math.max(1, length - 1);
    const readers = all.map((plot) => {
      const finite = plot.series.flatMap((line) => line.values.filter(Number.isFinite)).sort((a, b) => a - b);
      const cut = plot.outliers ? Math.floor(finite.length / 100) : 0;  // drawn at the edge
      let [low, high] = finite.length ? [finite[cut], finite[finite.length - 1 - cut]] : [0, 1];
      if (plot.fromZero) low = Math.min(0, low);
      const room = Math.max(0.08 * (high - low), 2 * 10 ** -plot.decimals, 1e-6 * Math.abs(high));
      low -= plot.fromZero && low === 0 ? 0 : room;
      high += room;
      const y = (value) => 100 * (high - clamp(value, low, high)) / (high - low);
      const step = roundUp((high - low) / 4);
      const ticks = [];
      for (let value = Math.ceil(low / step) * step; value <= high; value += step) ticks.push(value);
      const tickDecimals = clamp(-Math.floor(Math.log10(step) + 1e-9), 0, 9);
      const values = plot.series.map((line, i) => make('span', {}, plot.summary?.[i]));
      const cursor = make('div', { class: 'cursor' });
      const area = make('div', { class: 'area' },
        make('svg', { viewBox: '0 0 1000 100', preserveAspectRatio: 'none', role: 'img', 'aria-label': finite.length
          ? `${plot.label} from ${format(finite[0], plot.decimals)} to ${format(finite.at(-1), plot.decimals)} ${plot.unit}`
          : `${plot.label}: no finite value` },
        make('path', { class: 'grid', d: ticks.map((value) => `M0 ${y(value)}H1000`).join('') }),
        make('path', { class: 'mark', d: (plot.marks ?? []).map((i) => `M${x(i)} 0V100`).join('') }),
        plot.series.map((line, i) => make('path',
          { class: `s${i % 6} d${i % 6}${line.faint ? ' faint' : ''}`, d: trace(line.values, x, y, line.joined) }))),
        cursor);
      const names = plot.series.length > 1 && !plot.summary;
      const figure = make('figure', { class: 'plot' },
        make('figcaption', {}, make('span', { class: 'name' }, `${plot.label} `,
          make('span', { class: 'unit' }, plot.unit)),
          make('span', { class: 'read' }, values.map((value, i) => {
            const { name, label } = plot.series[i];
            return label ? make('span', { class: 'key' }, swatch(i, label), `${label} `, value)
              : [names && swatch(i, name), value];
          }))),
        make('div', { class: 'axes' },
          make('div', { class: 'ylabels' }, ticks.map((value) =>
            make('span', { style: `top:${y(value)}%` }, format(value, tickDecimals)))),
          area,
          make('div', { class: 'xlabels' }, axis.ticks(length).map(([i, text]) => make('span',
            { style: `left:${x(i) / 10}%`, class: x(i) < 20 ? 'start' : x(i) > 980 ? 'end' : '' }, text))),
          make('div', { class: 'xname' }, axis.name)));
      return { figure, area, read: (i) => {
        cursor.style.left = `${x(i) / 10}%`;
        values.forEach((value, k) => {
          value.textContent = `${format(plot.series[k].values[i] ?? NaN, plot.decimals)} ${plot.unit}`;
        });
      } };
    });
    const place = make('output', {}, 'hover or drag to read values');
    const range = make('input', { type: 'range', min: 0, max: length - 1, value: 0, input: () => {
      const i = Number(range.value);
      element.classList.add('reading');
      place.textContent = axis.label(i);
      range.setAttribute('aria-valuetext', axis.label(i));
      readers.forEach((reader) => reader.read(i));
    } });
    for (const { area } of readers) {
      const follow = (event) => {
        const box = area.getBoundingClientRect();
        range.value = Math.round(clamp((event.clientX - box.left) / box.width, 0, 1) * (length - 1));
        range.dispatchEvent(new Event('input'));
      };
      area.addEventListener('pointermove', follow);
      area.addEventListener('pointerdown', follow);
    }
    const element = make('div', {}, make('div', { class: 'plots' }, readers.map((reader) => reader.figure)),
      make('label', { class: 'scrubber' }, `${axis.name} `, range, place));
    return element;
  }
  /** A line with gaps where there is no value, unless it is `joined`. */
  const trace = (values, x, y, joined) => values.map((value, i) => Number.isNaN(value) ? ''
    : `${joined || !Number.isNaN(values[i - 1]) ? 'L' : 'M'}${x(i).toFixed(1)} ${y(value).toFixed(2)}h0`)
    .join('').replace(/^L/, 'M');
  const swatch = (i, name) => make('svg', { class: `swatch s${i % 6}`, viewBox: '0 0 24 4' }, make('title', {}, name),
    make('path', { class: `d${i % 6}`, d: 'M0 2H24' }));
  const legend = (names) => names.length > 1 &&
    make('p', { class: 'legend' }, names.map((name, i) => make('span', {}, swatch(i, name), name)));
  const roundTicks = (length, text) => {
    const step = roundUp(Math.max(1, (length - 1) / 5));
    return Array.from({ length: Math.ceil(length / step) }, (_, i) => [i * step, text(i * step)]);
  };

  // An evaluation of one method, or several that are compared.
  function evaluation(data) {
    const methods = data.methods ?? [data];
    const single = methods.length === 1;
    const metrics = [...new Map(methods.flatMap((method) =>
      method.metrics.map((metric) => [metric.key, metric]))).values()];
    const clips = unique(methods.flatMap((method) => method.clips.map((clip) => clip.name))).map((name) => ({
      name, results: methods.map((method) =>
        method.clips.find((clip) => clip.name === name) ?? { error: 'no result' }),
    }));
    const score = (clip, metric) => clip.error ? NaN : number(clip.scores[metric.key]);
    const mean = (method, metric) => number(method.means[metric.key]);
    /** A mean over only some clips states their number. */
    const meanText = (method, metric) => {
      const count = method.mean_clips[metric.key];
      return format(mean(method, metric), metric.decimals) +
        (count > 0 && count < clips.length ? ` (${counted(count, 'clip')})` : '');
    };
    const better = (metric, a, b) => metric.higher_is_better ? a > b : a < b;
    /** {best, worst} as printed, or nothing if all values are the same. */
    const extremes = (metric, values) => {
      const sorted = values.filter((value) => !Number.isNaN(value)).sort((a, b) => better(metric, a, b) ? -1 : 1);
      const [best, worst] = [sorted[0], sorted.at(-1)].map((value) => format(value ?? NaN, metric.decimals));
      return best === worst || metric.higher_is_better === undefined ? {} : { best, worst };
    };
    const heading = (metric) => {
      const [arrow, title] = { true: ['↑', 'higher is better'],
        false: ['↓', 'lower is better'] }[metric.higher_is_better] ?? [];
      return [`${metric.label} `, make('span', { class: 'unit', title },
        [metric.unit, arrow].filter(Boolean).join(' '))];
    };
    const marked = (metric, value, { best, worst }) => {
      const text = format(value, metric.decimals);
      return { content: text, sort: value, style: text === best ? 'best' : text === worst && single ? 'worst' : '' };
    };
    const elements = new Map();  // of the clips' details, by name
    const openClip = (name, frame) => (event) => {
      event.preventDefault();
      elements.get(name).show(frame);
    };
    const clipLink = (name, frame) => make('a', { href: '#clips', click: openClip(name, frame) },
      frame === undefined ? name : `${name}, frame ${frame}`);

    const summary = () => {
      const failed = methods.flatMap((method) => method.clips.filter((clip) => clip.error).map((clip) =>
        `${clip.name} failed${single ? '' : ` (${method.method})`}: ${clip.error}`));
      const differ = methods.filter((method) => String(method.deviations) !== String(methods[0].deviations))
        .map((method) => `${method.method} and ${methods[0].method} deviate from their protocols in different ways`);
      const warnings = unique(methods.flatMap((method) => method.warnings ?? []));
      const cautions = [...(data.notes ?? []), ...warnings, ...differ, ...failed];
      const columns = ['Metric',
        ...methods.map((method) => ({ content: single ? 'Mean' : method.method, numeric: true }))];
      if (single) columns.push('Per clip (right is better)', 'Best clip', 'Worst clip');
      const rows = metrics.map((metric) => {
        const means = methods.map((method) => mean(method, metric));
        const found = extremes(metric, means);
        const row = [make('span', {}, heading(metric), make('span', { class: 'definition' }, metric.definition)),
          ...means.map((value, i) =>
            ({ ...marked(metric, value, single ? {} : found), content: meanText(methods[i], metric) }))];
        if (!single) return row;
        const scores = clips.map((clip) => score(clip.results[0], metric));
        const of = extremes(metric, scores);
        const place = (which) => {
          const i = scores.findIndex((value) => format(value, metric.decimals) === of[which]);
          return i < 0 ? '–' : make('span', {}, make('span', { class: which }, of[which]),
            make('span', { class: 'where' }, clipLink(clips[i].name)));
        };
        return [...row, strip(metric, scores.filter(Number.isFinite), means[0]), place('best'), place('worst')];
      });
      const missing = methods.flatMap((method) => method.missing.map((metric) => [metric.key, metric.reason]));
      return [cautions.length > 0 && make('div', { class: 'alert' }, list(cautions)), table('Means', columns, rows),
        missing.length > 0 && [make('h3', {}, 'Not computed'), facts([...new Map(missing)])]];
    };
    /** A dot for each clip and a line at the mean. */
    const strip = (metric, scores, average) => {
      const [low, high] = [Math.min(...scores), Math.max(...scores)];
      const place = (value) => {
        const share = high > low ? (value - low) / (high - low) : 0.5;
        return 6 + 148 * (metric.higher_is_better ? share : 1 - share);
      };
      return scores.length < 2 ? '' : make('svg', { class: 'strip', viewBox: '0 0 160 22' },
        make('path', { class: 'axis', d: 'M6 11.5H154' }),
        scores.map((value) => make('circle', { cx: place(value), cy: 11.5, r: 4 })),
        Number.isFinite(average) && make('path', { class: 'mean', d: `M${place(average)} 3v17` }));
    };

    const differences = (paired = [], unit = 'clip') => {
      const rows = metrics.flatMap((metric) => {
        const own = paired.filter((difference) => difference.metric === metric.key)
          .map(({ mean_difference: middle, low, high, ...rest }) =>
            ({ ...rest, range: [middle, low, high].map(number) }));
        const reach = Math.max(...own.flatMap(({ range }) => range).filter(Number.isFinite).map(Math.abs), 0) || 1;
        const decimals = clamp(Math.ceil(-Math.log10(reach)) + 1, metric.decimals, 9);
        return own.map(({ method, range: [middle, low, high], wins, [`${unit}s`]: count }) => {
          const known = count > 1 && Number.isFinite(low) && Number.isFinite(high);
          const reading = !known ? 'inconclusive' : low <= 0 && high >= 0 ? 'no clear difference'
            : low > 0 === metric.higher_is_better ? 'better' : 'worse';
          const place = (value) => 50 + (metric.higher_is_better ? 46 : -46) * value / reach;
          return [make('span', {}, heading(metric)), method,
            make('svg', { class: `whisker ${reading.replace(/ .*/, '')}`, viewBox: '0 0 100 20',
              preserveAspectRatio: 'none' },
              make('path', { class: 'zero', d: 'M50 0V20' }),
              known && make('path', { class: 'range',
                d: `M${place(low)} 5V15M${place(low)} 10H${place(high)}M${place(high)} 5V15` }),
              Number.isFinite(middle) && make('path', { class: 'point', d: `M${place(middle)} 10h0` })),
            format(middle, decimals, '+'),
              known ? `${format(low, decimals, '+')} to ${format(high, decimals, '+')}` : '–',
              `${wins} of ${count}`, reading];
        });
      });
      return rows.length > 0 && [make('p', {},
        `Each method minus ${methods[0].method}, ${unit} by ${unit}: the mean difference with its 95% ` +
        `confidence interval (Student's t over ${unit}s). Right of the dashed line is better.`),
      table('Differences', ['Metric', 'Method', 'Worse ◂ ▸ better', { content: 'Mean difference', numeric: true },
        { content: '95% interval', numeric: true }, { content: 'Wins', numeric: true }, 'Verdict'], rows)];
    };

    const published = () => methods.filter((method) => method.published.length > 0).slice(0, 1).map((method) => {
      const theirs = unique(method.published.flatMap((row) => Object.keys(row.values)));
      const known = [...metrics.filter(({ key }) => theirs.includes(key)),
        ...theirs.filter((key) => !metrics.some((metric) => metric.key === key)).map((key) =>
          ({ key, label: key, unit: '', decimals: 4 }))];
      const notes = unique(method.published.flatMap((row) =>
        [row.source, ...Object.values(row.warnings)])).filter(Boolean);
      const note = (text) => text ? make('sup', {}, notes.indexOf(text) + 1) : undefined;
      const rows = method.published.map((row) =>
        [make('span', {}, `${row.method}, ${row.set}`, note(row.source)), ...known.map(({ key }) =>
        make('span', {}, key in row.values ? String(row.values[key]) : '–', note(row.warnings[key])))]);
      const own = [`${method.method} (this run)`,
        ...known.map((metric) => meanText(method, metric))];
      own.style = 'own';
      return [table('Published results', ['Method',
        ...known.map((metric) => ({ content: make('span', {}, heading(metric)), numeric: true }))],
        [own, ...rows]), make('ol', { class: 'footnotes' }, notes.map((text) => make('li', {}, text)))];
    });

    const clipTable = () => {
      const column = (metric, content) =>
        ({ content, numeric: true, first: metric.higher_is_better ? 'descending' : 'ascending' });
      const build = (columns, rows, foot) =>
        table('Scores by clip', ['Clip', ...columns], rows, { sortable: true, foot });
      if (single) {
        const of = metrics.map((metric) => extremes(metric, clips.map((clip) => score(clip.results[0], metric))));
        return build([{ content: 'Frames', numeric: true }, { content: 'Size', numeric: true },
          ...metrics.map((metric) => column(metric, make('span', {}, heading(metric))))],
        clips.map(({ name, results: [clip] }) =>
          [clipLink(name), { content: clip.error ? 'failed' : clip.frames, sort: clip.frames ?? NaN },
          { content: clip.error ? '–' : `${clip.width}×${clip.height}`, sort: clip.width * clip.height },
          ...metrics.map((metric, i) => marked(metric, score(clip, metric), of[i]))]),
        ['Mean', '', '', ...metrics.map((metric) => meanText(methods[0], metric))]);
      }
      return choices('Metric', metrics.map((metric) => metric.label),
        (i) => build(methods.map((method) => column(metrics[i], method.method)),
        clips.map((clip) => {
          const scores = clip.results.map((result) => score(result, metrics[i]));
          const of = extremes(metrics[i], scores);
          return [clipLink(clip.name), ...scores.map((value) => marked(metrics[i], value, of))];
        }), ['Mean', ...methods.map((method) => meanText(method, metrics[i]))]));
    };

    const worstFrames = () => {
      const rows = metrics.map((metric) => {
        const curves = clips.map((clip) => (clip.results[0].per_frame?.[metric.key] ?? []).map(number));
        // Where less is better and values have both signs, what counts is the distance from 0.
        // That does not hold for a user's own metric.
        const deviations = !metric.higher_is_better && !metric.is_registered &&
          curves.some((curve) => curve.some((value) => value < 0));
        const rank = (value) => deviations ? Math.abs(value) : metric.higher_is_better ? -value : value;
        const places = curves.flatMap((curve, i) => curve.map((value, frame) =>
          ({ clip: clips[i].name, frame, value, rank: rank(value) }))).filter(({ value }) => !Number.isNaN(value));
        places.sort((a, b) => a.rank === b.rank ? 0 : b.rank - a.rank);
        const worst = [];
        for (const place of places) {
          if (worst.length === 4) break;
          if (!worst.some((other) => other.clip === place.clip &&
            Math.abs(other.frame - place.frame) < 8)) worst.push(place);
        }
        return [make('span', {}, heading(metric)), ...worst.map(({ clip, frame, value }) =>
          make('span', {}, make('span', { class: 'value' }, format(value, metric.decimals)),
            make('span', { class: 'where' }, clipLink(clip, frame))))];
      }).filter((row) => row.length > 1);
      const pictured = clips.filter((clip) => clip.results[0].pictures?.frames.length > 0).slice(0, 12);
      const cards = pictured.map(({ name, results: [clip] }) => {
        const [frame] = clip.pictures.frames;
        return make('li', {}, make('a', { href: '#clips', click: openClip(name, frame.frame) },
          make('img', { src: frame.output.uri, alt: '' }),
          make('span', { class: 'title' }, `${name}, frame ${frame.frame}`), make('span', {}, frame.why)));
      });
      return single && rows.length > 0 && [make('ul', { class: 'cards' }, cards), table('Worst frames',
        ['Metric', 'Worst', '2nd', '3rd', '4th'], rows)];
    };

    /** All of a clip, made when it is opened. */
    const details = (clip, open) => {
      const own = clip.results.map((result, i) =>
        ({ ...result, method: single ? 'Output' : methods[i].method })).filter((result) => !result.error);
      const pictured = own.flatMap((result) => result.pictures.frames);
      const frames = unique(pictured.map((frame) => frame.frame));
      let buttons;
      const frameLayers = (wanted) => {
        const found = own.map((result) => [result.method,
          result.pictures.frames.find((frame) => frame.frame === wanted)]).filter(([, frame]) => frame);
        const layer = (name, picture) => picture && { name, ...picture };
        const layers = found.map(([name, frame]) => layer(name, frame.output));
        const others = ['Reference', 'Bicubic'].map((name) =>
          layer(name, found.map(([, frame]) => frame[name.toLowerCase()]).find(Boolean))).filter(Boolean);
        const all = [...layers, ...others];
        return pictures(`${clip.name}, frame ${wanted}`, all, single ? all.length - 1 : 0, single ? 0
          : Math.max(0, layers.length - 1));
      };
      const why = (wanted) => pictured.find((frame) => frame.frame === wanted).why;
      const slices = [...own.map((result) => [result.method, result.pictures.slice_output]),
        ['Reference', own.map((result) => result.pictures.slice_reference).find(Boolean)]]
        .filter(([, picture]) => picture);
      const fps = own.map((result) => number(result.fps)).find((value) => value > 0) ?? 0;
      const curves = metrics.filter((metric) =>
        own.some((result) => result.per_frame[metric.key])).map((metric) => ({
        ...metric, marks: frames, summary: single && [`clip: ${format(score(own[0], metric), metric.decimals)}`],
        series: own.map((result) => ({ name: result.method,
          values: (result.per_frame[metric.key] ?? []).map(number) })),
      }));
      const spectra = [...own.map((result) => [result.method, result.luma_spectrum]),
        ['Reference', own.map((result) => result.luma_spectrum_reference).find((values) => values.length > 0)]]
        .filter(([, values]) => values?.length > 0);
      const cycles = (i) => i / Math.max(1, 2 * ((spectra[0]?.[1].length ?? 2) - 1), own[0]?.frames ?? 0);
      const build = () => [
        clip.results.map((result, i) => result.error &&
          make('div', { class: 'alert' }, make('p', {}, `${methods[i].method}: ${result.error}`))),
        frames.length > 0 && [make('h3', {}, 'Sample frames'),
          buttons = choices('Frame', frames.map((frame) => `${frame}, ${why(frame)}`),
            (i) => frameLayers(frames[i]))],
        curves.length > 0 && [make('h3', {}, 'Per-frame scores'), legend(own.map((result) => result.method)),
          plots({ name: 'Frame',
          label: (i) => `frame ${i}${fps ? `, ${(i / fps).toFixed(2)} s` : ''}`,
            ticks: (length) => roundTicks(length, String) }, curves)],
        slices.length > 0 && [make('h3', {}, 'Temporal profile'), make('p', { class: 'small muted' },
          'One row of pixels from every frame, with time running downwards. Motion appears as smooth slanted lines, flicker as horizontal stripes.'),
        make('div', { class: 'slices' }, slices.map(([name, picture]) =>
          make('figure', {}, make('figcaption', {}, name),
          make('img', { src: picture.uri, alt: `temporal profile: ${name}`,
            style: `height:${clamp(2 * picture.height, 96, 320)}px` }))))],
        spectra.length > 0 && [make('h3', {}, 'Luma spectrum'), make('p', { class: 'small muted' },
          'Periodic flicker appears as a peak at its period: 4 frames for the VAE, the chunk stride for seams between chunks.'),
        legend(spectra.map(([name]) => name)), plots({ name: 'Period in frames',
          label: (i) => i === 0 ? 'DC component'
            : `period ${(1 / cycles(i)).toFixed(1)} frames${fps ? `, ${(cycles(i) * fps).toFixed(2)} Hz` : ''}`,
          ticks: (length) => [16, 8, 4, 3, 2].map((period) => [1 / period / cycles(1), String(period)]).filter(([i]) =>
            i <= length - 1) },
        [{ label: 'Amplitude of the mean luma', unit: 'code values', decimals: 4, fromZero: true,
          series: spectra.map(([name, values]) => ({ name, values: values.map(number) })) }])],
        own.map((result) => [make('h3', {}, single ? 'Files and notes' : result.method),
          facts([['Output', result.output], ['Reference', result.reference || 'none'],
          ['Frames', `${result.frames} of ${result.width}×${result.height}${fps ? `,
            ${fps.toFixed(2)} fps` : ''}`], ...result.notes.map((text) => ['Note', text])])]),
      ];
      const body = make('div', { class: 'clip-body' });
      const fill = () => { if (!body.firstChild) body.append(...build().flat(3).filter(Boolean)); };
      const line = single ? metrics.slice(0,
        4).map((metric) => `${metric.label} ${format(score(clip.results[0], metric), metric.decimals)}`)
        : metrics.slice(0, 1).map((metric) =>
          `${metric.label}: ${clip.results.map((result, i) => `${methods[i].method} ${format(score(result, metric),
            metric.decimals)}`).join(' · ')}`);
      const element = make('details', { class: 'clip', toggle: fill },
        make('summary', {}, make('span', { class: 'clip-name' }, clip.name),
        make('span', { class: 'clip-scores' }, own.length > 0 ? line.join(' · ') : 'failed')), body);
      if (open) { fill(); element.open = true; }
      element.show = (frame) => {
        fill();
        element.open = true;
        if (frames.length > 1 && frames.includes(frame)) buttons.querySelectorAll('input')[frames.indexOf(frame)].click();
        element.scrollIntoView();
      };
      elements.set(clip.name, element);
      return element;
    };

    const protocols = () => methods.map((method) =>
      [!single && make('h3', {}, method.method), method.deviations.length > 0 &&
      make('div', { class: 'alert' }, make('p', {}, 'This run deviates from the protocol:'), list(method.deviations)),
    list(method.protocol_text), facts(Object.entries(method.versions))]);

    const names = methods.map((method) => method.method).join(', ');
    const scored = clips.filter((clip) => clip.results.some((result) => !result.error));
    const first = Math.max(0, clips.findIndex((clip) => clip.results.every((result) => !result.error)));
    return {
      title: single ? `Evaluation of ${names}` : `Comparison of ${names}`,
      lead: `${counted(scored.length, 'clip')} · protocol ${unique(methods.map((method) => method.protocol)).join(', ')}`,
      sections: [['Summary', metrics.length > 0 && summary()], ['Differences', [differences(data.differences), differences(data.seed_differences, 'seed')]],
        ['Published results', published()],
        ['Clips', clips.length > 0 && clipTable()], ['Worst frames', worstFrames()],
        ['Clip details', clips.map((clip, i) => details(clip, i === first))], ['Protocol', protocols()]],
    };
  }

  /** A training run: its scores, its curves, its validation images and its settings. */
  function training() {
    const byName = new Map(data.curves.map((curve) => [curve.name, curve]));
    const decimalsOf = (value) => clamp(4 - Math.ceil(Math.log10(Math.abs(value) || 1)), 0, 9);
    const isScore = ({ name }) => /^(evaluation|validation)\//.test(name);
    // Bicubic's validation scores are logged as curves of their own.
    const bicubicOf = (curve) => curve.bicubic ?? byName.get(`${curve.name}_bicubic`)?.last;
    const spread = (values) => Math.max(...values) - Math.min(...values);
    const smoothed = (values) => {
      const share = 1 - 50 / values.length;
      let [sum, weight] = [0, 0];
      return values.map((value) => {
        if (Number.isFinite(value)) [sum, weight] = [share * sum + value, share * weight + 1];
        return weight > 0 ? sum / weight : NaN;
      });
    };
    const plot = (curve) => {
      const values = curve.values.map(number);
      const decimals = decimalsOf(values.findLast(Number.isFinite));
      const series = [{ label: '', values }];
      if (values.length > 50 && !isScore(curve) && !curve.name.endsWith('rate')) {
        series[0].faint = true;
        series.push({ label: 'smoothed', values: smoothed(values) });
      }
      for (const [label, value] of [['bicubic', bicubicOf(curve)], ['paper', curve.paper]]) {
        if (Number.isFinite(value)) series.push({ label, values: values.map(() => value) });
      }
      // Step 0 is not drawn if it would take over half of the axis. The table of scores still has it.
      const later = series.flatMap((line) => line.values.slice(1)).filter(Number.isFinite);
      const hidesStart = curve.steps[0] === 0 && values.length > 2 && spread([...later, values[0]]) > 2 * spread(later);
      if (hidesStart) values[0] = NaN;
      const summary = series.map((line, i) =>
        i === 0 ? `last ${format(number(curve.last), decimals)}` : format(line.values.at(-1), decimals));
      return { label: curve.name, unit: '', decimals, outliers: !isScore(curve), summary, series };
    };
    /** Plots the curves that change. Those of the same steps share a cursor. */
    const curves = (all) => {
      const changing = all.filter(({ values }) => unique(values).length > 1);
      return Object.values(Object.groupBy(changing, (curve) => String(curve.steps))).map((group) => {
        const at = (i) => String(group[0].steps[i]);
        return plots({ name: 'Step', label: (i) => `step ${at(i)}`, ticks: (length) => roundTicks(length, at) },
          group.map(plot));
      });
    };
    const scores = (label, all) => {
      const columns = Object.entries({ 'Step 0': (curve) => curve.steps[0] === 0 ? curve.values[0] : undefined,
        Last: (curve) => curve.last, Bicubic: bicubicOf, Paper: (curve) => curve.paper })
        .filter(([, read]) => all.some((curve) => read(curve) !== undefined));
      const rows = all.map((curve) => [curve.name.replace(/^\w+\//, ''),
        ...columns.map(([, read]) => format(number(read(curve)), decimalsOf(curve.last))), String(curve.steps.at(-1))]);
      const headings = [...columns.map(([name]) => name), 'Last scored step'].map((content) => ({ content, numeric: true }));
      return all.length > 0 && [table(label, ['Score', ...headings], rows), curves(all)];
    };
    const { evaluation = [], validation = [], loss = [], other = [] } = Object.groupBy(data.curves,
      ({ name }) => /^(evaluation|validation|loss)(\/|$)/.exec(name)?.[1] ?? 'other');
    const ofModel = validation.filter(({ name }) => !/_bicubic$|\/weight$/.test(name));
    const crops = evaluation.length > 0 && ofModel.length > 0 && make('p', { class: 'small muted' },
      'Validation scores one crop of each clip. Its scores are not comparable with those of the test sets.');
    const images = data.pictures.length > 0 && [make('p', { class: 'small muted' },
      'A second row in grey shows the first principal component of the latents of the input, the output and the reference.'),
    data.pictures.map((picture) => make('figure', {},
      make('figcaption', {}, `${picture.name}: bicubic, output, reference`),
      make('img', { src: picture.uri, alt: picture.name })))];
    const settings = Object.entries(data.settings);
    return {
      title: 'Training', lead: data.output,
      sections: [['Warnings', data.warnings?.length > 0 && make('div', { class: 'alert' }, list(data.warnings))],
        ['Test sets', scores('Test-set scores', evaluation)], ['Loss', curves(loss)],
        [crops ? 'Validation crops' : 'Validation', [crops, scores('Validation scores', ofModel)]],
        ['Other curves', curves(other)], ['Validation images', images],
        ['Settings', settings.length > 0 && [facts(settings), data.degradation &&
          make('details', {}, make('summary', {}, 'Degradation'), make('pre', {}, data.degradation))]]],
    };
  }

  /** Methods with seeds or several test sets: their table, their runs, and the comparison on each set. */
  function study() {
    const sets = unique(data.methods.map((method) => method.set));
    const numeric = (content) => ({ content, numeric: true });
    const means = [table('Scores', ['Set', 'Metric', ...data.table.columns.map(numeric)],
      data.table.rows.map(({ set, metric, cells }) => [set, metric,
        ...cells.map(({ text, rank }) => ({ content: text, style: ['', 'best', 'second'][rank] }))])),
    make('p', { class: 'small muted' }, data.table.legend.join('; ')),
    data.notes.length > 0 && make('div', { class: 'alert' }, list(data.notes))];
    const plot = ({ name, series }) => {
      const lines = series.map(({ method, values }) => ({ name: method, values: values.map(number), joined: true }));
      const last = lines.map((line) => line.values.findLast(Number.isFinite)).find(Boolean) ?? 1;
      return { label: name, unit: '', decimals: clamp(4 - Math.ceil(Math.log10(Math.abs(last))), 0, 9),
        outliers: !name.startsWith('evaluation/'), series: lines };
    };
    const order = ({ name }) => name.startsWith('evaluation/') ? 0 : name.startsWith('loss') ? 1 : 2;
    // The start model's scores would flatten the rest of the curve.
    const withoutStart = ({ name, steps, series }) => {
      const first = steps[0] === 0 && steps.length > 2 ? 1 : 0;
      return { name, steps: steps.slice(first), series: series.map((line) => ({ ...line, values: line.values.slice(first) })) };
    };
    const changing = data.run_curves.map(withoutStart).sort((a, b) => order(a) - order(b))
      .filter(({ series }) => unique(series.flatMap(({ values }) => values).filter(Number.isFinite)).length > 1);
    const curves = changing.length > 0 && [make('p', { class: 'small muted' },
      'Each line is the mean over the seeds of a method. Curves of over 500 points are averaged over stretches of steps.'),
    legend(changing[0].series.map(({ method }) => method)),
    Object.values(Object.groupBy(changing, ({ steps }) => `at ${steps}`)).map((group) => {
      const at = (i) => String(group[0].steps[i]);
      return plots({ name: 'Step', label: (i) => `step ${at(i)}`, ticks: (length) => roundTicks(length, at) }, group.map(plot));
    })];
    const ofSet = (i) => {
      const own = (entries) => entries.filter(({ set }) => set === sets[i]);
      const { sections } = evaluation({ methods: own(data.methods), differences: own(data.differences),
        seed_differences: own(data.seed_differences) });
      return make('div', {}, sections.map(([name, content]) => [name, [content].flat(4).filter(Boolean)])
        .map(([name, children]) => children.length > 0 && [make('h3', {}, name), children]));
    };
    const [header, ...settings] = data.settings;
    return {
      title: `Comparison of ${unique(data.methods.map(({ method }) => method)).join(', ')}`,
      lead: [counted(sets.length, 'test set'), data.runs.length > 0 && counted(data.runs.length, 'run')].filter(Boolean).join(' · '),
      sections: [['Scores', means], ['Settings that differ', header && table('Settings', header, settings)], ['Curves', curves],
        ['Runs', data.runs.length > 0 && table('Runs', ['Method', 'Run', numeric('Seed'), numeric('Step')],
          data.runs.map(({ method, path, seed, step }) => [method, path, seed, step]))],
        ['Each test set', choices('Test set', sets, ofSet)]],
    };
  }

  /** A film's moments by several models, for whoever chooses one. */
  function preview() {
    const time = (seconds) => {
      if (!seconds) return '–';
      const [unit, length] = [['days', 86400], ['hours', 3600], ['minutes', 60], ['seconds', 1]]
        .find(([, length]) => seconds >= 2 * length) ?? ['seconds', 1];
      return `${Math.max(1, Math.round(seconds / length))} ${unit}`;
    };
    const quoted = (text) => /^[\w./+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
    const large = data.upscaled ?? data.film.replace(/(\.[^./]*)?$/, '-large.mkv');
    const { models, elsewhere } = data;
    const moment = (_, i) => [make('h3', {}, `Sample ${i + 1}`), pictures(`Sample ${i + 1}`,
      models.map((model) => ({ name: model.name, uris: model.pictures[i], width: data.width })),
      0, models.length - 1, Math.min(data.fps, 30))];
    return {
      title: 'Model comparison',
      lead: data.film,
      sections: [['Samples', models[0].pictures.map(moment)],
        ['Run time', table('Run time', ['Model', 'Estimate for the whole video on this machine', 'Command'],
          models.flatMap((model) => [['model', model.seconds], ['like', model.like_seconds]].map(([way, seconds]) =>
            seconds !== undefined && [way === 'like' ? `a small network distilled from ${model.name}` : model.name,
              `${way === 'like' ? 'about ' : ''}${time(seconds)}`,
              make('code', {}, ['oasis-infer', data.film, large, `--${way}`, model.name,
                ...model.options ?? [], ...data.options ?? []].map(quoted).join(' '))]))
            .filter(Boolean))],
        ['Not installed', elsewhere.length > 0 && table('Not installed', ['Model', 'Description', 'Requires', 'Command'],
          elsewhere.map((model) => [model.name, model.summary,
          [model.bytes && `${format(model.bytes / 1e6, 0)} MB to download`, model.needs].filter(Boolean).join('; '),
          make('code', {}, `oasis-models get ${model.name}`)]))]],
    };
  }

  const { title, lead, sections } = data.curves ? training() : data.film ? preview() : data.table ? study() : evaluation(data);
  document.title = document.querySelector('h1').textContent = title;
  document.querySelector('.lead').textContent = lead;
  document.querySelector('footer').textContent = `OASIS ${data.program_version ?? ''}`;
  for (const [name, content] of sections) {
    const children = [content].flat(4).filter(Boolean);
    if (children.length === 0) continue;
    const id = name.toLowerCase().replaceAll(' ', '-');
    document.getElementById('content').append(make('section', { id }, make('h2', {}, name), children));
    document.querySelector('nav ul').append(make('li', {}, make('a', { href: `#${id}` }, name)));
  }
  const measure = () => { root.dataset.overflow = root.scrollWidth - root.clientWidth; };  // for the tests
  addEventListener('resize', measure);
  addEventListener('load', measure);
  measure();
  root.dataset.ready = 'yes';
})();
