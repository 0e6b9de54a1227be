// Fills in the scanner's field from the camera, or from a scanner that types like a keyboard.
"use strict";

// Reads EAN-13, UPC-A, EAN-8 and UPC-E, for browsers without BarcodeDetector, such as Safari.
// Source: GS1 General Specifications, section 5.2.
const retailCodes = (() => {
  // The widths of each digit's four stripes. The second ten have even parity.
  const ODD = "3211 2221 2122 1411 1132 1231 1114 1312 1213 3112".split(" ").map((it) => [...it].map(Number));
  const DIGITS = [...ODD, ...ODD.map((it) => [...it].reverse())];
  // The parities of six digits encode the first digit of EAN-13, and the check digit of UPC-E.
  const EAN_PARITIES = [0, 11, 13, 14, 19, 25, 28, 21, 22, 26];
  const UPC_E_PARITIES = [56, 52, 50, 49, 44, 38, 35, 42, 41, 37];
  const sum = (numbers) => numbers.reduce((total, it) => total + it, 0);
  const isValid = (code) => sum([...code].reverse().map((it, at) => it * (at % 2 ? 3 : 1))) % 10 === 0;

  // Returns the widths of a row's stripes, starting with a light one. An edge lies halfway between the
  // brightness of its two stripes, which tolerates blur and uneven light.
  const stripes = (row) => {
    const contrast = Math.max(12, (Math.max(...row) - Math.min(...row)) / 8);
    const peaks = [0];
    row.forEach((value, x) => {
      const rise = (value - row[peaks.at(-1)]) * (peaks.length % 2 ? 1 : -1);
      if (rise > 0) peaks[peaks.length - 1] = x;
      else if (rise < -contrast) peaks.push(x);
    });
    const edges = peaks.slice(1).map((end, at) => {
      let x = peaks[at];
      const middle = (row[x] + row[end]) / 2;
      while ((row[x + 1] - middle) * (row[end] - middle) < 0) x++;
      return x + (middle - row[x]) / (row[x + 1] - row[x]);
    });
    return [...edges, row.length].map((edge, at) => edge - (edges[at - 1] ?? 0));
  };

  const readDigits = (widths, from, count, unit) => {
    let [text, parity] = ["", 0];
    for (let at = from; at < from + 4 * count; at += 4) {
      const four = widths.slice(at, at + 4);
      const scale = sum(four) / 7;
      const errors = DIGITS.map((digit) => sum(digit.map((width, i) => (four[i] / scale - width) ** 2)));
      const best = errors.indexOf(Math.min(...errors));
      if (errors[best] > 0.9 || Math.abs(scale / unit - 1) > 0.3) return null;
      text += best % 10;
      parity = parity * 2 + (best > 9);
    }
    return { text, parity };
  };

  const expandUpcE = ([a, b, c, d, e, f]) =>
    f < 3 ? `0${a}${b}${f}0000${c}${d}${e}`
    : f < 4 ? `0${a}${b}${c}00000${d}${e}`
    : f < 5 ? `0${a}${b}${c}${d}00000${e}`
    : `0${a}${b}${c}${d}${e}0000${f}`;

  // Reads a symbol that starts with the bar `at`, and has this many digits in each half.
  const readSymbol = (widths, at, [leftCount, rightCount]) => {
    const [guards, digits] = [rightCount ? 11 : 9, leftCount + rightCount];
    const [middle, end] = [at + 3 + 4 * leftCount, at + guards + 4 * digits];
    const unit = sum(widths.slice(at, end)) / (guards + 7 * digits);
    const isGuard = (from) => widths.slice(from, from + 3).every((width) => width < 1.9 * unit);
    // Without its margins, half of a longer code could pass for a short one.
    if (!(widths[at - 1] > 5 * unit && widths[end] > 5 * unit && [at, middle, end - 3].every(isGuard))) return null;
    if (!rightCount && end === widths.length - 1 && widths[end] < 7 * unit) return null;
    const left = readDigits(widths, at + 3, leftCount, unit);
    const right = readDigits(widths, middle + 5, rightCount, unit);
    if (!left || right?.parity !== 0) return null;
    const implied = (rightCount ? EAN_PARITIES : UPC_E_PARITIES).indexOf(left.parity);
    if (implied < 0 || (leftCount === 4 && implied > 0)) return null;
    const code = rightCount ? (implied || "") + left.text + right.text : expandUpcE(left.text) + implied;
    return isValid(code) ? code : null;
  };

  const readRow = (row) => {
    for (const widths of [stripes(row), stripes([...row].reverse())]) {
      for (let at = 1; at < widths.length; at += 2) {
        const code = [[6, 6], [4, 4], [6, 0]].map((halves) => readSymbol(widths, at, halves)).find(Boolean);
        if (code) return code;
      }
    }
    return null;
  };

  // Reads several rows across the middle of the picture. Two of them must agree.
  const canvas = document.createElement("canvas");
  const detect = async (video) => {
    const { videoWidth: width, videoHeight: height } = video;
    Object.assign(canvas, { width, height: 16 });
    const context = canvas.getContext("2d", { willReadFrequently: true });
    context.drawImage(video, 0, height * 0.35, width, height * 0.3, 0, 0, width, canvas.height);
    const codes = Array.from({ length: canvas.height }, (_, y) =>
      readRow(context.getImageData(0, y, width, 1).data.filter((_, at) => at % 4 === 1)));
    return codes.filter((code, at) => code && codes.indexOf(code) < at).map((rawValue) => ({ rawValue }));
  };
  return { readRow, detect };
})();

{
  const form = document.querySelector("form.scanner");
  const [field, video, toggle, alert] = ["[name=code]", "video", "[data-camera]", "[role=alert]"].map((it) => form.querySelector(it));
  const show = (stream) => {
    video.srcObject?.getTracks().forEach((track) => track.stop());
    video.srcObject = stream;
    video.parentElement.hidden = !stream;
    toggle.setAttribute("aria-pressed", Boolean(stream));
  };

  const watch = async () => {
    field.blur();
    const stream = await navigator.mediaDevices?.getUserMedia({ video: { facingMode: "environment", width: 1280 } }).catch(() => null);
    alert.hidden = Boolean(stream);
    sessionStorage.camera = stream ? "on" : "";
    if (!stream) return field.focus();
    show(stream);
    await video.play().catch(() => {});
    const formats = await window.BarcodeDetector?.getSupportedFormats();
    const detector = formats?.includes("ean_13") ? new BarcodeDetector() : retailCodes;
    while (video.srcObject === stream) {
      const [found] = await detector.detect(video).catch(() => []);
      if (found) {
        show(null);
        navigator.vibrate?.(60);
        field.value = found.rawValue;
        return form.requestSubmit();
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  };

  for (const button of document.querySelectorAll("[data-camera]")) {
    button.addEventListener("click", () => {
      sessionStorage.camera = "";
      video.srcObject ? show(null) : watch();
    });
  }
  addEventListener("pagehide", () => show(null));
  if (sessionStorage.camera && "resume" in form.dataset) watch();
  // The next scan replaces a code that was not found.
  else if (field.value) field.select();

  // A scanner types wherever the focus happens to be.
  addEventListener("keydown", ({ key, target, ctrlKey, metaKey, altKey }) => {
    if (/^\S$/.test(key) && !ctrlKey && !metaKey && !altKey && !target.matches("input, select, textarea")) {
      field.value = "";
      field.focus();
    }
  });
  // A barcode that was scanned into a price or a quantity looks up that item instead.
  addEventListener("keydown", (event) => {
    if (event.key === "Enter" && event.target.matches("input[inputmode]") && /^(\d{8}|\d{12,})$/.test(event.target.value)) {
      event.preventDefault();
      field.value = event.target.value;
      form.requestSubmit();
    }
  });
}
