// The behavior that HTML and htmx do not provide. Elements opt in with data attributes.
"use strict";

// Failover. If the serving register stops, a click or a form waits until another register answers to the
// store's name, instead of ending on the browser's error page.
{
  const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  // These are `STORE_PORTS` in server.rs. Only the store's name can move to another register.
  const ports = ["8643", "8644", "8645", "8646"];
  const canMove = location.hostname.endsWith(".local") && ports.includes(location.port);
  const origins = [...new Set([location.origin, ...(canMove ? ports : []).map((port) => `https://${location.hostname}:${port}`)])];
  const ping = (origin) => fetch(`${origin}/ping`, { mode: "no-cors", signal: AbortSignal.timeout?.(1500) }).then(() => origin);
  let waiting = null;
  let isReplaying = false;

  // A port that is tried before the name has moved keeps the old address too, so they are added one by one.
  const findOrigin = async () => {
    const startedAt = performance.now();
    for (;;) {
      const tried = origins.slice(0, 1 + (performance.now() - startedAt) / 3500);
      const origin = await Promise.any(tried.map(ping)).catch(() => null);
      document.getElementById("offline").hidden = origin !== null;
      if (origin) return origin;
      await pause(300);
    }
  };

  // Follows a link or submits a form at another port.
  const move = (origin, element, button) => {
    const rebase = (url) => origin + new URL(url, location).href.slice(location.origin.length);
    if (element.matches("a")) return location.assign(rebase(element.href));

    // Under the page's own policy, the browser would not say where the form came from.
    document.head.append(Object.assign(document.createElement("meta"), { name: "referrer", content: "origin" }));
    const form = Object.assign(document.createElement("form"), { hidden: true, enctype: element.enctype });
    form.method = button?.getAttribute("formmethod") ?? element.getAttribute("method");
    form.action = rebase(button?.getAttribute("formaction") ?? element.getAttribute("action") ?? "");
    form.onformdata = ({ formData }) => new FormData(element, button).forEach((value, name) => formData.append(name, value));
    document.body.appendChild(form).submit();
  };

  const whenReachable = async (replay, element, button) => {
    const isPolling = waiting !== null;
    waiting = (origin) => (origin === location.origin ? replay() : move(origin, element, button));
    if (isPolling) return;

    document.body.dataset.waiting = "";
    const origin = await findOrigin();
    isReplaying = true;
    try {
      waiting(origin);
    } finally {
      waiting = null;
      isReplaying = false;
      delete document.body.dataset.waiting;
    }
  };
  const mustWait = (event) => canMove && !isReplaying && !event.defaultPrevented;

  addEventListener("click", (event) => {
    const link = event.target.closest("a[href^='/']:not([target])");
    if (!link || !mustWait(event) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    whenReachable(() => link.click(), link);
  });
  addEventListener("submit", (event) => {
    const form = event.target;
    if (event.defaultPrevented) return;
    form.setAttribute("aria-busy", "true");
    // A download leaves the page in place, and nothing reports that it has started.
    setTimeout(() => form.removeAttribute("aria-busy"), 10000);
    if (!mustWait(event)) return;
    event.preventDefault();
    whenReachable(() => form.requestSubmit(event.submitter), form, event.submitter);
  });
  // Previews and polls do not wait, because their next request replaces them.
  addEventListener("htmx:confirm", (event) => {
    const { elt, issueRequest, triggeringEvent } = event.detail;
    if (!elt.matches("a, form") || !mustWait(event)) return;
    event.preventDefault();
    whenReachable(issueRequest, elt, triggeringEvent?.submitter);
  });
  addEventListener("htmx:sendError", async ({ detail: { elt, requestConfig: request } }) => {
    if (!elt.matches("a, form")) return;
    await pause(500);
    const resend = () => htmx.ajax(request.verb, request.path, { source: elt, values: request.formData });
    whenReachable(resend, elt, request.triggeringEvent?.submitter);
  });

  // An upload that waits for approval is sent again, because only its own page still has the file.
  addEventListener("htmx:afterSettle", async () => {
    const button = document.querySelector("[data-press-again]");
    if (!button) return;
    await pause(1500);
    if (button.isConnected) button.click();
  });

  // A form that waits for approval is repeated in the background. Once the answer changes, it is submitted
  // one last time to show the result. That is safe, because a form counts once.
  const repeat = async (form) => {
    const body = new URLSearchParams(new FormData(form));
    const code = document.getElementById("approval-code").textContent;
    for (;;) {
      await pause(1500);
      const reply = await fetch(location.href, { method: "POST", body, redirect: "manual" }).catch(() => null);
      if (reply && (reply.status !== 202 || !(await reply.text()).includes(code))) return form.requestSubmit();
    }
  };
  document.querySelectorAll("form[data-repeat]").forEach(repeat);
}

document.addEventListener("click", (event) => {
  event.target.closest("[data-dismiss]")?.closest(".toast").remove();
  if (event.target.closest("[data-print]")) print();
  if (event.target.closest("[data-back]") && history.length > 1) {
    event.preventDefault();
    history.back();
  }
});

document.addEventListener("keydown", (event) => {
  if (event.key === "Escape") document.querySelector("[data-escape]")?.click();

  // In a grid, Enter moves on, so that one tag after another can be scanned.
  if (event.key === "Enter" && event.target.closest("[data-enter-advances]")) {
    event.preventDefault();
    const stops = [...event.target.form.querySelectorAll("input:not([type=hidden]), button")];
    const next = stops[stops.indexOf(event.target) + 1];
    next.focus();
    next.select?.();
  }

  // A scanner ends each code with Enter, which must not submit the form around a search field.
  if (event.key === "Enter" && event.target.closest("[data-no-submit]")) {
    event.preventDefault();
    event.target.select();
  }
});

// Typing replaces a number instead of adding digits to it.
document.addEventListener("focusin", ({ target }) => {
  if (target.matches("input[inputmode]")) target.select();
});
if (document.activeElement?.matches("input[inputmode]")) document.activeElement.select();

// On a phone, a row of tabs scrolls sideways.
for (const tab of document.querySelectorAll(".tabs > [aria-current]")) {
  tab.parentElement.scrollLeft = tab.getBoundingClientRect().right - innerWidth * 0.75;
}

// The landing page continues to the store's name, which survives the loss of a register. Where multicast DNS is
// blocked, it keeps this register's address.
for (const link of document.querySelectorAll("a[data-store-name]")) {
  const name = link.dataset.storeName;
  const tested = fetch(`http://${name}/connect/test`, { signal: AbortSignal.timeout?.(3000) })
    .then((reply) => reply.ok && (link.href = `https://${name}/`), () => {});
  link.addEventListener("click", (event) => {
    event.preventDefault();
    tested.then(() => location.assign(link.href));
  });
}

// The browser on a register's own screen closes unless the lane hears that someone is using it.
if (document.querySelector(".kiosk")) {
  let reportedAt = 0;
  const report = () => {
    if (Date.now() - reportedAt < 10000) return;
    reportedAt = Date.now();
    fetch("/kiosk/activity", { method: "POST", keepalive: true }).catch(() => {});
  };
  for (const type of ["pointerdown", "keydown", "wheel"]) addEventListener(type, report, { passive: true });
}

// A date menu closes when the user leaves it, and the current report's tab scrolls into view.
for (const type of ["click", "focusin", "keydown"]) {
  document.addEventListener(type, (event) => {
    const menu = document.querySelector(".date-menu[open]");
    if (!menu || (type === "focusin" && event.target.contains(menu))) return;
    if (event.key === "Escape") menu.querySelector("summary").focus();
    if (event.key === "Escape" || !menu.contains(event.target)) menu.open = false;
  });
}
for (const tab of document.querySelectorAll(".report-tabs [aria-current]")) {
  tab.parentNode.scrollLeft = tab.offsetLeft - (tab.parentNode.clientWidth - tab.clientWidth) / 2;
}

// Items: selection, suggestions and photos.
{
  // Redrawing a photo also removes its metadata, such as the place where it was taken.
  const shrink = async (file, side, bytesMax) => {
    const image = await createImageBitmap(file);
    const crop = Math.min(image.width, image.height);
    const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
    const context = Object.assign(canvas.getContext("2d"), { fillStyle: "#fff", imageSmoothingQuality: "high" });
    context.fillRect(0, 0, side, side);
    context.drawImage(image, (image.width - crop) / 2, (image.height - crop) / 2, crop, crop, 0, 0, side, side);
    for (const quality of [0.8, 0.6, 0.4, 0.2, 0.05]) {
      const jpeg = await new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", quality));
      if (jpeg.size <= bytesMax) return jpeg;
    }
    return "";
  };

  document.addEventListener("change", async ({ target }) => {
    if (target.matches("[data-select-all]")) {
      for (const box of target.closest("table").querySelectorAll("[name=id]")) box.checked = target.checked;
    }
    if (!target.dataset.photoSide || !target.files.length) return;
    // A file that is not an image is sent empty, and the server explains the problem.
    const jpeg = await shrink(target.files[0], +target.dataset.photoSide, +target.dataset.photoBytes).catch(() => "");
    const transfer = new DataTransfer();
    transfer.items.add(new File([jpeg], "photo.jpg"));
    target.files = transfer.files;
    target.form.requestSubmit();
  });

  let timer;
  document.addEventListener("input", ({ target }) => {
    // A preview that no longer matches its form must not be applied.
    if (target.closest("[data-previewed]")) document.getElementById("preview").replaceChildren();
    const source = target.closest(".picker[data-suggest]");
    if (!source) return;
    const request = { source, target: source.querySelector(".suggestions"), values: { q: target.value } };
    clearTimeout(timer);
    timer = setTimeout(() => htmx.ajax("GET", source.dataset.suggest, request), 150);
  });

  document.addEventListener("click", ({ target }) => {
    for (const menu of document.querySelectorAll(".more-menu[open]")) menu.open = menu.contains(target);
    const choice = target.closest(".picker [data-pick]");
    if (!choice) return;
    const input = choice.closest(".picker").querySelector("input");
    input.value = choice.dataset.pick;
    input.focus();
    choice.parentElement.replaceChildren();
    input.dispatchEvent(new Event("change", { bubbles: true }));
  });

  document.addEventListener("keydown", (event) => {
    // A scanner ends with Enter, and its next scan must replace this one.
    if (event.key === "Enter" && event.target.matches(".item-filters [name=q]")) event.target.select();
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const stops = [...(event.target.closest(".picker")?.querySelectorAll("input, [data-pick]") ?? [])];
    if (!step || !stops.length) return;
    event.preventDefault();
    stops[stops.indexOf(event.target) + step]?.focus();
  });
}
