// Replaces the camera with a blurred, tilted and unevenly lit picture of the EAN-13 code 4006381333931, and
// removes the browser's own decoder, as in Safari.
window.BarcodeDetector = undefined;
navigator.mediaDevices.getUserMedia = async () => {
  const modules = "101 0001101 0100111 0101111 0111101 0001001 0110011 01010 1000010 1000010 1000010 1110100 1000010 1100110 101";
  const bars = new Path2D();
  [...modules.replaceAll(" ", "")].forEach((bit, at) => bit === "1" && bars.rect(at * 3.7, 0, 3.7, 200));
  const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
  const context = canvas.getContext("2d");
  const light = context.createLinearGradient(0, 0, 640, 0);
  light.addColorStop(0, "#eee");
  light.addColorStop(1, "#888");
  setInterval(() => {
    context.reset();
    context.fillStyle = light;
    context.fillRect(0, 0, 640, 480);
    context.translate(150, 110);
    context.rotate(0.14);
    Object.assign(context, { filter: "blur(1.3px)", fillStyle: "#333" });
    context.fill(bars);
  }, 200);
  return canvas.captureStream();
};
true;
