# The texts of the window. Spanish; the same ids, arguments and order as in the other languages.

## Keys

do-submit = Intro
do-submit-digits = vende: 12*código o nombre
do-help = Teclas
do-find = Buscar
do-find-digits = lo escrito
do-quantity = Cantidad
do-quantity-digits = de la línea marcada: 12
do-strike = Quitar
do-strike-digits = otra vez: vuelve
do-line = Línea
do-customer = Cliente
do-customer-digits = número, teléfono o nombre
do-price = Descuento
do-price-digits = 10% o precio nuevo
do-hold = Aparcar
do-hold-digits = retoma un resguardo
do-hold-list = Ventas aparcadas
do-returns = Devolver
do-returns-digits = de un ticket
do-more = Más
do-price-check = Ver precio
do-price-check-digits = de un código
do-card = Tarjeta
do-card-digits = una parte: 20
do-total = Total
do-total-digits = 20: efectivo recibido; otra vez: importe exacto
do-other-ways = Otro pago
do-back = Atrás
do-take-back = Devolver la última parte o descuento
do-print = Ticket
do-gift-receipt = Ticket regalo
do-email = Correo
do-approvals = Aprobar
do-state = Cajas y aparatos
do-up = Arriba
do-down = Abajo
do-erase = Borrar
do-clear = Borrar todo
do-drawer = Cajón
do-day = Día e informes
do-note = Nota
do-reference = Referencia
do-tax = Otro impuesto
do-why = ¿Por qué?
do-newest-prices = Precios nuevos
do-keep-quote = Presupuesto
do-keep-order = Pedido
do-void-sale = Anular venta
do-print-elsewhere = Imprimir en otra caja
do-training = Formación
do-customer-display = Pantalla cliente
do-look = Claro u oscuro
do-letters = Letra más grande
do-calibrate = Tamaño real
do-fullscreen = Pantalla completa
do-lock = Bloquear
do-sign-out = Cerrar sesión
do-no-sale = Abrir sin venta
do-drop = A la caja fuerte
do-pay-in = Entrada
do-pay-out = Salida
do-open-drawer = Fondo de cambio
do-assign-drawer = Asignar cajero
do-count-drawer = Contar y cerrar
do-confirm-date = Fecha y hora
do-open-day = Abrir el día
do-report-x = Informe X
do-report-z = Informe Z
do-close-day = Cerrar la caja
do-close-store = Cerrar la tienda
do-stock = Existencias
do-exceptions = Por revisar
do-receipt-number = Por número
do-invite = Añadir una caja
do-name-item = Nombrar
do-gift-card = Tarjeta regalo
do-points = Puntos
do-voucher = Vale
do-credit-note = Nota de crédito
do-account = A cuenta
do-food-stamps = Cupones de alimentos
do-cheque = Cheque
do-foreign-cash = Divisas
do-price-with = Precio según pago
do-refund-otherwise = Devolver de otro modo
do-give-all-back = Devolver todo
do-cancel-card = Parar la tarjeta
do-leave-card = Dejar a una persona
do-other-customer = Otro cliente
do-new-customer = Cliente nuevo
do-unset-customer = Quitar de la venta
do-pay-account = Pagar la cuenta
do-edit-customer = Cambiar
do-purchases = Compras
do-merge-customer = Es el mismo que…
do-erase-customer = Olvidar
do-last-receipt = Último ticket
do-return-loose = Sin ticket
do-empties = Envases
do-void-receipt = Anular ticket
do-take-goods-back = Aceptar devolución

## What is asked

ask-code = Escanee o escriba código, nombre, 12×
ask-cash = Efectivo recibido, o escanee más
ask-words = Escriba un nombre o número
ask-number = Toque uno o escriba su número
ask-amount = ¿Cuánto?
ask-quantity = ¿Cuántos?
ask-what = ¿Qué?
ask-reason = ¿Por qué?
ask-tax = ¿Qué impuesto?
ask-note = ¿Qué anotar?
ask-reference = Referencia del cliente
ask-item = Escanee o escriba el artículo
ask-document = Documento mostrado
ask-empties = Escanee: 6*código
ask-receipt = Número del ticket, p. ej. 1-000042
ask-until = ¿Hasta qué día? 2026-12-31
ask-name = Nombre
ask-phone = Teléfono
ask-email = Correo
ask-email-other = Correo, si es otro
ask-merge = Número del otro
ask-gift-card = Escanee la tarjeta
ask-voucher = Escanee el vale
ask-credit-note = Escanee la nota
ask-cheque = Número del cheque
ask-currency = ¿Qué divisa?
ask-tender = ¿Con qué paga?
ask-float = ¿Cuánto hay al empezar?
ask-cashier = Número del cajero
ask-employee = Su número
ask-sure = ¿Seguro?
ask-stock-note = Albarán, motivo o tienda
ask-approval = Necesita a otra persona
ask-approval-help = Quien lo apruebe escribe su número aquí o lo hace en otra caja.
ask-approver = Número de quien aprueba
ask-pin = PIN
ask-pin-unlock = PIN para seguir; la venta se guarda
ask-close-window = ¿Apagar esta caja?
ask-close-window-help = No venderá hasta que se inicie de nuevo. La venta abierta se guarda.
ask-born = 1, 2 o la fecha de nacimiento
ask-price = ¿Cuánto cuesta?
ask-item-name = ¿Cómo se llama?
ask-today = Fecha de hoy (DD/MM/AAAA)
ask-time = Hora, por ejemplo 14:30
ask-weight = Peso en { $unit }; Intro lee la balanza
ask-serial = Escanee el número de serie
ask-lot = Escanee el lote
ask-piece = Escanee lo que elige el cliente
ask-calibrate = Ponga aquí una tarjeta bancaria y ajuste el marco.
optional = (Intro para omitir)
ask-version = ¿Cuál debe aplicarse?
mark-exceptions = Pendiente del encargado
ask-decision = ¿Qué se hizo?
ask-at-risk = Asumir el riesgo
decided-in-order = Revisado, en orden
decided-put-right = Corregido
decided-ours = Mantener la de la tienda
decided-theirs = Aceptar la de la central
decided-written-off = Dado por perdido
yes = Sí

## Reasons

why-label = Lo dice la etiqueta
why-damaged = Dañado o caduca pronto
why-match = Igualar precio
why-other = Otro
why-left = El cliente se fue
why-cannot-pay = El cliente no puede pagar
why-mistake = Registrado por error
why-wrong-tender = Pago equivocado
why-changed-mind = Cambió de idea
why-asked = Lo pide el cliente
why-work = El trabajo lo pide
why-coins = Cambio
why-look = Mirar dentro
why-bill = Pagar una factura
why-goods = Compras de la tienda
why-miscounted = Mal contado
why-more = Lleva más
why-fewer = Lleva menos
why-wrong-item = Artículo equivocado, nuevo
why-broken = Roto
why-spoiled = Estropeado
why-customer-asks = Lo pide el cliente
why-no-card = La tarjeta ya no existe
why-terminal-silent = El terminal no responde
why-slip = El cliente tiene recibo
why-checked = Comprobado a mano

## Choices

off-price = Precio nuevo
off-line-percent = % en la línea
off-line-amount = Importe en la línea
off-sale-percent = % en la venta
off-sale-amount = Importe en la venta
stock-receive = Entrada de género
stock-count = Contado
stock-adjust = Corregir
stock-in = De otra tienda
stock-out = A otra tienda
count-pieces = { $value } ×
count-foreign = { $value }, total
count-cheques = Cheques, total
count-vouchers = Vales, total
tender-cash = Efectivo
tender-card = Tarjeta
tender-account = A cuenta
tender-any = Cualquiera

## What is said

told-full = Hay demasiado en espera; no se aceptó.
told-full-hint = Espere y vuelva a introducirlo.
told-dropped = { $count } entradas descartadas.
told-dropped-hint = Revise la venta.
told-left-out = Omitido: { $item }
told-quantity = { $count } ×
told-quantity-hint = Ahora escanee el artículo.
told-removed = Quitado: { $item }
told-removed-hint = F4 otra vez lo devuelve.
told-voided = Venta anulada: { $reason }
told-held = Aparcada: { $slip }
told-held-hint = F7 la retoma, en cualquier caja.
told-give-back = Devuelva { $amount }
told-too-young = El comprador es demasiado joven.
told-coupon = Cupón: { $coupon }
told-coupon-hint = Se usa si descuenta algo.
told-customer = Cliente: { $name }
told-cash-moved = Anotado: { $amount }
told-counted = Cajón contado y cerrado.
told-drawer-open = El cajón está abierto.
told-float = La caja empieza con { $amount }
told-enter-again = Regístrelo de nuevo: { $item }
told-not-on-receipt = Este ticket no tiene más de eso. Toque la línea, o vuelva a la venta.
supervisor = Supervisor
told-done = Hecho.
told-no-second-screen = Conecte una segunda pantalla y reinicie la caja.
told-day-closed = Día cerrado.
told-day-unshared = Día cerrado. Ventas sin compartir: { $count }
told-day-unshared-hint = Deje esta caja encendida hasta que vuelva a conectarse.
told-approved = Aprobado.
told-exceptions = El encargado tiene algo que revisar.
told-exceptions-hint = Pídale que inicie sesión, en esta caja o en otra.
told-printing = Va a la impresora.
told-emailing = El ticket se enviará a { $address }.
told-printing-hint = Espera si la impresora no puede.
told-gift-card = La tarjeta tiene { $holds }
told-last-change = Última venta: cambio { $change }
told-mark-goods = Toque primero lo que vuelve.
told-no-badge = Este paso no requiere credencial.
told-no-receipt = Aún no hay ticket.
told-scan-first = Escanee primero el artículo.
told-your-number = Aquí tiene el número { $number }.
told-your-number-hint = Con él y su PIN abre la caja. Escanee algo para venderlo.
invited = Tecléelo en la caja nueva, que lo pide al arrancar. Vale { $count } minutos y para una caja.
told-no-slips = No hay ventas aparcadas.
told-nobody-asks = Nadie pide aprobación.
told-no-foreign-cash = No se aceptan divisas aquí.
told-nothing-to-take-back = Nada que devolver.
told-not-done-hint = No se hizo. Inténtelo de nuevo.
told-other-price-hint = Diga el total nuevo y pulse otra vez.
told-paid-parts = Ya se recibió dinero.
told-paid-parts-hint = × devuelve una parte.
not-signed-in = Inicie sesión primero.
not-locked = Desbloquee primero.
not-answered = Responda primero, o Esc.
not-an-answer = Eso no vale aquí.
not-sold = { $count } sin vender. Pulse otra vez para cobrar.
not-sold-hint = Búsquelo en la bolsa.
hint-units = { $count } más: { $offer }
hint-different = { $count } distintos más: { $offer }
hint-amount = Por { $count } más: { $offer }
not-sold-title = No vendido: { $code }
put-away = Apartado
sure-quantity = ¿{ $count } unidades?
sure-cash = ¿{ $given } por { $due }?
sure-again = Misma tecla otra vez, o escriba de nuevo.

## Screens

starting = Iniciando …
sign-in = Iniciar sesión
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
take-back = Devolver: { $what }
to-pay = A pagar
still-to-pay = falta por pagar
to-give-back = A devolver
exact = Exacto
give = Dar { $amount }
other-ways = Tarjeta regalo, puntos, otro
keypad = 1 2 3
shift = Mayúsculas y signos
space = espacio
looking = Buscando …
nothing-found = Nada encontrado.
in-stock = Existencias, según esta caja
from-age = Desde { $years } años
age-question = ¿Tiene el comprador { $years } años?
age-born = Nacido el { $day } o antes
age-yes = Sí, lo he visto
age-no = No, se queda aquí
kit-left = { $count } más de: { $of }
receipt-of = { $receipt } del { $day }
all-came-back = todo devuelto
returned-of = { $count } de { $left } devueltos
money-goes = El dinero vuelve a: { $ways }
charged-later = leída, se cobra luego
left-on-card = quedan { $amount }
card-waiting = Inserte o acerque la tarjeta
card-busy = El terminal trabaja; los escaneos esperan
card-cancelling = Se pide parar al terminal.
card-doubt = Se vuelve a preguntar. Si el cliente no puede esperar, déjelo a una persona.
card-declined = La tarjeta no paga: { $reason }
card-declined-hint = Pruebe otra vez, u otro pago.
give-back = Cambio
paid = Pagado
next-customer = Escanee al siguiente cliente
lane-slow = La caja trabaja …
waiting = { $count } entradas esperan; nada se pierde.
scans-wait = Lecturas en espera: { $count }

## States

state-together = Conectada
state-catching-up = Poniéndose al día
state-partial = { $reachable } de { $lanes } cajas
state-alone = Sola desde { $since }; sigue vendiendo
state-alone-detail = { $count } ventas por compartir. Tarjetas regalo, puntos y devoluciones: con un encargado.
state-stop = Alto
stop-hint = No venda aquí. Envíe a otra caja y llame a un encargado.
in-training = Formación: nada cuenta
papers-wait = { $count ->
    [one] { $count } papel espera.
   *[other] { $count } papeles esperan.
}
no-printer = Esta caja no tiene impresora.
lane-this = esta
lane-reached = conectada
lane-away = no se alcanza
head-office = Central
hq-up-to-date = lo tiene todo
hq-behind = { $count ->
    [one] { $count } registro en camino
   *[other] { $count } registros en camino
}
hq-away = { $count } registros esperan: { $problem }
printer = Impresora
warning = Aviso

## The customer's screen

welcome = Bienvenido
thank-you = Gracias
scan-receipt = Escanee para ver su ticket
your-change = Su cambio
card-or-cash = ¿Tarjeta o efectivo?

## The first start

first-welcome = Bienvenido
first-speak = Idioma
first-language = Español
first-what = ¿Qué empieza aquí?
first-new = Una tienda nueva
first-join = Otra caja de una tienda
first-name = ¿Cómo se llama la tienda?
first-country = ¿Dónde está?
first-tax = Impuesto de venta en porcentaje, como 8,25
first-person = ¿Cómo se llama usted?
first-pin = Elija un PIN de 4 a 8 cifras
first-goods = ¿Qué vende?
first-scan = Nombro los artículos al escanearlos
first-sample = Los artículos de un supermercado, para probar
first-code = El código de otra caja: Más, Día, Añadir una caja
first-lane = ¿Cómo se llama esta caja?
first-wait = Un momento …
do-import = Artículos de un archivo
do-take-over = Retomar una venta
told-imported = Artículos importados: { $count }
told-no-open-sales = Ninguna otra caja tiene una venta abierta.
goods-again = Buscar de nuevo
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
