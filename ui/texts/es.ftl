# On-screen text of the register. Spanish; all languages have the same ids, arguments, and order.

## Commands

do-submit = Intro
do-submit-digits = añade: 12*código o nombre
do-help = Atajos
do-find = Buscar
do-find-digits = el texto escrito
do-quantity = Cantidad
do-quantity-digits = de la línea marcada: 12
do-strike = Anular
do-strike-digits = otra vez: deshacer
do-line = Línea
do-customer = Cliente
do-customer-digits = número, teléfono o nombre
do-price = Descuento
do-price-digits = 10% o precio nuevo
do-hold = Aparcar
do-hold-digits = recupera una venta
do-hold-list = Ventas aparcadas
do-returns = Devolver
do-returns-digits = por n.º de ticket
do-more = Más
do-price-check = Ver precio
do-price-check-digits = por código
do-card = Tarjeta
do-card-digits = importe parcial: 20
do-total = Total
do-total-digits = 20: efectivo recibido; otra vez: importe exacto
do-other-ways = Otro pago
do-back = Atrás
do-take-back = Anular pago, descuento o cupón
do-print = Ticket
do-gift-receipt = Ticket regalo
do-email = Correo
do-approvals = Autorizar
do-state = Cajas y dispositivos
do-up = Arriba
do-down = Abajo
do-erase = Borrar
do-clear = Borrar todo
do-drawer = Cajón
do-day = Día e informes
do-note = Nota
do-reference = Referencia
do-tax = Cambiar impuesto
do-why = Detalle de precio
do-newest-prices = Actualizar precios
do-keep-quote = Presupuesto
do-keep-order = Pedido
do-void-sale = Anular venta
do-print-elsewhere = Imprimir en otra caja
do-training = Formación
do-customer-display = Pantalla cliente
do-look = Claro u oscuro
do-letters = Letra más grande
do-calibrate = Calibrar pantalla
do-fullscreen = Pantalla completa
do-lock = Bloquear
do-sign-out = Cerrar sesión
do-no-sale = Abrir sin venta
do-drop = Retirada
do-pay-in = Entrada
do-pay-out = Salida
do-open-drawer = Fondo de caja
do-assign-drawer = Asignar cajón
do-count-drawer = Arqueo de caja
do-confirm-date = Fecha y hora
do-open-day = Abrir el día
do-report-x = Informe X
do-report-z = Informe Z
do-close-day = Cierre de caja
do-close-store = Cierre de tienda
do-stock = Existencias
do-exceptions = Por revisar
do-receipt-number = Por número
do-invite = Añadir una caja
do-continue = Continuar sin una caja
do-continue-help = Requiere un encargado
do-name-item = Crear artículo
do-gift-card = Tarjeta regalo
do-points = Puntos
do-voucher = Vale
do-credit-note = Nota de abono
do-account = A cuenta
do-food-stamps = EBT
do-check = Cheque
do-foreign-cash = Divisas
do-price-with = Precio según pago
do-refund-otherwise = Otro reembolso
do-give-all-back = Anular pagos
do-cancel-card = Cancelar
do-leave-card = Resolver más tarde
do-other-customer = Otro cliente
do-new-customer = Cliente nuevo
do-unset-customer = Quitar de la venta
do-pay-account = Pagar la cuenta
do-edit-customer = Editar
do-purchases = Compras
do-merge-customer = Fusionar
do-erase-customer = Eliminar
do-last-receipt = Último ticket
do-return-loose = Sin ticket
do-empties = Envases
do-void-receipt = Anular ticket
do-take-goods-back = Aceptar devolución

## Prompts

ask-code = Escanee o escriba código, nombre, 12×
ask-cash = Efectivo recibido, o escanee más
ask-words = Escriba un nombre o número
ask-number = Toque uno o escriba su número
ask-amount = Importe
ask-quantity = Cantidad
ask-what = Tipo
ask-reason = Motivo
ask-tax = Tipo de impuesto
ask-note = Nota
ask-reference = Referencia del cliente
ask-item = Escanee o escriba el artículo
ask-document = Documento de identidad
ask-empties = Escanee el envase: 6*código
ask-receipt = Número del ticket, p. ej. 1-000042
ask-until = Fecha límite, p. ej. 2026-12-31
ask-name = Nombre
ask-phone = Teléfono
ask-email = Correo
ask-email-other = Correo, si es otro
ask-merge = Número del otro cliente
ask-gift-card = Escanee la tarjeta
ask-voucher = Escanee el vale
ask-credit-note = Escanee la nota
ask-check = Número del cheque
ask-currency = Divisa
ask-tender = Forma de pago
ask-float = Importe del fondo de caja
ask-cashier = Número del cajero
ask-employee = N.º de empleado
ask-sure = Confirmar
ask-stock-note = Albarán, motivo o tienda
ask-approval = Requiere autorización
ask-approval-help = Quien autorice escribe su número aquí o lo hace en otra caja.
ask-approver = Número de quien autoriza
ask-pin = PIN
ask-pin-unlock = PIN para seguir; la venta se guarda
ask-close-window = ¿Apagar esta caja?
ask-close-window-help = No venderá hasta que se inicie de nuevo. La venta abierta se guarda.
ask-born = 1, 2 o la fecha de nacimiento
ask-price = Introduzca el precio
ask-item-name = Nombre del artículo
ask-today = Fecha de hoy (DD/MM/AAAA)
ask-time = Hora, por ejemplo 14:30
ask-weight = Peso en { $unit }; Intro lee la balanza
ask-serial = Escanee el número de serie
ask-lot = Escanee el lote
ask-piece = Escanee lo que elige el cliente
ask-calibrate = Ponga aquí una tarjeta bancaria y ajuste el marco.
optional = (opcional)
ask-version = ¿Cuál debe aplicarse?
mark-exceptions = Pendiente del encargado
ask-decision = Resolución
ask-at-risk = Aceptar sin conexión
ask-manager = Número del encargado
ask-continue-risk = La tienda continuará sin { $names }. Las tarjetas regalo, los cupones y los reembolsos ya usados allí podrían aceptarse de nuevo, hasta { $limit } por caja y día. Sus ventas se añadirán cuando vuelva. Si puede encenderla o reconectarla, es mejor hacerlo.
accept-risk = Aceptar el riesgo
decided-in-order = Revisado, correcto
decided-put-right = Corregido
decided-ours = Mantener la de la tienda
decided-theirs = Aceptar la de la central
decided-written-off = Dado por perdido
yes = Sí

## Reasons

why-label = Precio de la etiqueta
why-damaged = Dañado o caduca pronto
why-match = Igualar precio
why-other = Otro
why-left = El cliente se fue
why-cannot-pay = El cliente no puede pagar
why-mistake = Registrado por error
why-wrong-tender = Forma de pago errónea
why-changed-mind = Cambió de idea
why-asked = Lo pide el cliente
why-work = Uso interno
why-coins = Cambio
why-look = Revisar el cajón
why-bill = Pagar una factura
why-goods = Compras de la tienda
why-miscounted = Mal contado
why-more = Lleva más
why-fewer = Lleva menos
why-wrong-item = Artículo equivocado, nuevo
why-broken = Defectuoso
why-spoiled = Estropeado
why-customer-asks = Lo pide el cliente
why-no-card = Tarjeta no disponible
why-terminal-silent = El terminal no responde
why-slip = El cliente tiene recibo
why-checked = Comprobado a mano

## Choices

off-price = Precio nuevo
off-line-percent = % en la línea
off-line-amount = Importe en la línea
off-sale-percent = % en la venta
off-sale-amount = Importe en la venta
stock-receive = Recepción
stock-count = Recuento
stock-adjust = Ajuste
stock-in = Traspaso de entrada
stock-out = Traspaso de salida
count-pieces = { $value } ×
count-foreign = { $value }, total
count-checks = Cheques, total
count-vouchers = Vales, total
tender-cash = Efectivo
tender-card = Tarjeta
tender-account = A cuenta
tender-any = Cualquiera

## Notifications

told-full = La caja está ocupada. Entrada rechazada.
told-full-hint = Espere y vuelva a introducirlo.
told-dropped = { $count ->
    [one] { $count } entrada descartada.
   *[other] { $count } entradas descartadas.
}
told-dropped-hint = Revise la venta.
told-left-out = No añadido: { $item }
told-quantity = { $count } ×
told-quantity-hint = Ahora escanee el artículo.
told-removed = Anulado: { $item }
told-removed-hint = Pulse F4 otra vez para deshacer.
told-voided = Venta anulada: { $reason }
told-held = Aparcada: { $slip }
told-held-hint = F7 la recupera en cualquier caja.
told-give-back = Devuelva { $amount }
told-too-young = El cliente no tiene la edad mínima.
told-coupon = Cupón: { $coupon }
told-coupon-hint = Se usa si descuenta algo.
told-customer = Cliente: { $name }
told-cash-moved = Registrado: { $amount }
told-counted = Arqueo terminado. Cajón cerrado.
told-drawer-open = El cajón está abierto.
told-float = Fondo de caja: { $amount }
told-enter-again = Regístrelo de nuevo: { $item }
told-not-on-receipt = Este ticket no tiene más de eso. Toque la línea, o vuelva a la venta.
supervisor = Supervisor
told-done = Hecho.
told-no-second-screen = Conecte una segunda pantalla y reinicie la caja.
told-day-closed = Día cerrado.
told-day-unreplicated = Día cerrado. Ventas sin sincronizar: { $count }
told-day-unreplicated-hint = Deje esta caja encendida hasta que vuelva a conectarse.
told-approved = Autorizado.
told-not-waiting = La tienda no espera a ninguna caja.
told-continued = La tienda vuelve a funcionar.
told-continued-hint = Una caja ausente se reconecta al encenderla.
told-exceptions = El encargado tiene algo que revisar.
told-exceptions-hint = Pídale que inicie sesión, en esta caja o en otra.
told-printing = Enviado a la impresora.
told-emailing = El ticket se enviará a { $address }.
told-printing-hint = Queda en cola hasta que la impresora esté lista.
told-gift-card = Saldo de la tarjeta: { $holds }
told-last-change = Última venta: cambio { $change }
told-mark-goods = Elija primero los artículos a devolver.
told-no-badge = Este paso no requiere credencial.
told-no-receipt = Aún no hay ticket.
told-scan-first = Escanee primero el artículo.
told-your-number = Su número de empleado es { $number }.
told-your-number-hint = Con él y su PIN abre la caja. Escanee algo para venderlo.
invited = Tecléelo en la caja nueva, que lo pide al arrancar. Vale { $count } minutos y para una caja.
told-no-slips = No hay ventas aparcadas.
told-nobody-asks = No hay autorizaciones pendientes.
told-no-foreign-cash = No se aceptan divisas aquí.
told-nothing-to-take-back = Nada que anular.
told-not-done-hint = No se hizo. Inténtelo de nuevo.
told-other-price-hint = Diga el total nuevo y pulse otra vez.
told-paid-parts = Ya se ha cobrado un pago.
told-paid-parts-hint = × anula un pago.
not-signed-in = Inicie sesión primero.
not-locked = Desbloquee primero.
not-answered = Responda primero, o Esc.
not-an-answer = Entrada no válida.
not-sold = { $count ->
    [one] { $count } lectura sin añadir. Pulse otra vez para cobrar.
   *[other] { $count } lecturas sin añadir. Pulse otra vez para cobrar.
}
not-sold-hint = Búsquelo en la bolsa.
hint-units = { $count } más: { $offer }
hint-different = { $count ->
    [one] { $count } distinto más: { $offer }
   *[other] { $count } distintos más: { $offer }
}
hint-amount = Por { $count } más: { $offer }
not-sold-title = No añadido: { $code }
not-found-title = Artículo desconocido: { $code }
put-away = Descartar
sure-quantity = ¿Cantidad { $count }?
sure-cash = ¿{ $given } por { $due }?
sure-again = Confirme con la misma tecla o escriba de nuevo.

## Screens

starting = Iniciando …
sign-in = Iniciar sesión
demo-employees = Empleados de demo
demo-id = N.º
demo-pin = PIN
demo-cashier = Cajero
demo-manager = Encargado
no-customer = Cliente: nombre, teléfono o tarjeta
points = { $count ->
    [one] { $count } punto
   *[other] { $count } puntos
}
tier-silver = Plata
tier-gold = Oro
owes = debe { $amount }
items = { $count ->
    [one] { $count } artículo
   *[other] { $count } artículos
}
lines = { $count ->
    [one] { $count } línea
   *[other] { $count } líneas
}
other-parts = Otros pagos
would-save = ahorra { $amount }
saved = ahorro { $amount }
tax = impuesto { $amount }
deposit = depósito { $amount }
each = { $price } c/u
at-price = { $quantity } a { $price }
comes-back = devolución
coupon = Cupón { $coupon }
discount = Descuento { $off }
take-back = Anular: { $what }
to-pay = A pagar
still-to-pay = falta por pagar
to-give-back = A devolver
exact = Exacto
give = Devolver { $amount }
other-ways = Tarjeta regalo, puntos, otro
keypad = 1 2 3
shift = Mayús
space = espacio
looking = Buscando …
nothing-found = Sin resultados.
in-stock = Existencias, según esta caja
from-age = Desde { $years } años
age-question = ¿Tiene el cliente { $years } años?
age-born = Nacido el { $day } o antes
age-yes = Edad comprobada
age-no = Denegar la venta
kit-left = { $count } más de: { $of }
receipt-of = { $receipt } del { $day }
all-came-back = todo devuelto
returned-of = devuelve { $count } de { $left }
money-goes = Reembolso: { $ways }
charged-later = sin conexión, cargo posterior
left-on-card = quedan { $amount }
card-waiting = Inserte o acerque la tarjeta
card-busy = Pago en curso; lecturas en espera
card-cancelling = Cancelando el pago …
card-doubt = Se reintenta automáticamente. Si el cliente no puede esperar: Resolver más tarde.
card-declined = Pago denegado: { $reason }
card-declined-hint = Reintente o use otra forma de pago.
give-back = Cambio
paid = Pagado
next-customer = Escanee al siguiente cliente
lane-slow = Caja ocupada …
waiting = { $count ->
    [one] { $count } entrada en espera; no se pierde nada.
   *[other] { $count } entradas en espera; no se pierde nada.
}
scans-wait = Lecturas en espera: { $count }

## Status

state-together = Conectada
state-catching-up = Sincronizando
state-partial = { $reachable } de { $lanes } cajas
state-waiting = Encienda { $names }
state-waiting-many = Encienda { $count } cajas
state-waiting-detail = Puede vender. Toque para ver más.
state-alone = Sin conexión desde { $since }. Puede vender.
state-alone-detail = { $count ->
    [one] { $count } venta por sincronizar. Tarjetas regalo, puntos y devoluciones: con un encargado.
   *[other] { $count } ventas por sincronizar. Tarjetas regalo, puntos y devoluciones: con un encargado.
}
state-stop = Fuera de servicio
stop-hint = No venda aquí. Envíe a otra caja y llame a un encargado.
in-training = Formación: ventas ficticias
print-jobs-waiting = { $count ->
    [one] { $count } impresión en espera.
   *[other] { $count } impresiones en espera.
}
no-printer = Esta caja no tiene impresora.
lane-this = esta caja
lane-reached = conectada
lane-away = sin conexión
lane-switched-off = apagada
lane-awaited = necesaria: enciéndala o revise su cable
head-office = Central
hq-up-to-date = al día
hq-behind = { $count ->
    [one] { $count } registro por enviar
   *[other] { $count } registros por enviar
}
hq-sales = { $count ->
    [one] { $count } venta por enviar
   *[other] { $count } ventas por enviar
}
hq-since = desde { $time }
hq-syncing = { $lane } sincroniza
hq-forked = una segunda máquina funcionó como { $lane }; sus ventas se conservan aparte
printer = Impresora
warning = Aviso

## Customer display

welcome = Bienvenido
thank-you = Gracias
scan-receipt = Escanee para ver su ticket
your-change = Su cambio
card-or-cash = ¿Tarjeta o efectivo?

## First-run setup

first-welcome = Bienvenido
first-speak = Idioma
first-language = Español
first-what = Configurar esta caja
first-new = Crear una tienda
first-join = Unirse a una tienda
first-name = Nombre de la tienda
first-country = País
first-tax = Impuesto de venta en porcentaje, como 8,25
first-person = Su nombre
first-pin = Elija un PIN de 4 a 8 cifras
first-goods = ¿Cómo quiere añadir los artículos?
first-scan = Crear los artículos al escanearlos
first-sample = Probar con artículos de ejemplo
first-code = El código de otra caja: Más, Día, Añadir una caja
first-lane = Nombre de la caja
first-wait = Un momento …
do-import = Importar artículos
do-take-over = Retomar una venta
told-imported = Artículos importados: { $count }
told-no-open-sales = Ninguna otra caja tiene una venta abierta.
goods-again = Actualizar
goods-where = Un archivo CSV, en una memoria USB o en Descargas
goods-say-columns = Toque las columnas de nombre y precio
goods-import = Importar ahora: { $count }
goods-left-out = Filas omitidas: { $count }
goods-remarks = Avisos: { $count }
field-price = Precio
field-barcode = Código
field-number = Referencia
field-department = Sección
field-tax = Impuesto
field-option = Variante
field-age = Edad mínima
field-none = Sin usar
country-us = Estados Unidos
country-ca = Canadá
country-gb = Reino Unido
country-ie = Irlanda
country-de = Alemania
country-at = Austria
country-ch = Suiza
country-fr = Francia
country-es = España
country-mx = México

sale-at-work = En curso
sale-stranded = La caja no responde
sale-paid = { $amount } pagados
